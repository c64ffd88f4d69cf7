package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// This file has the problems that affect clients.

var noMaster = []Kind{
	{
		NoMaster, status.Critical, Here,
		Text{"No director is MASTER of $instance", "nobody holds $vip", `run "drover vrrp $instance" on each director`},
		Text{"$instance 没有 MASTER", "没有调度器持有 $vip", `请在每台调度器上运行 "drover vrrp $instance"`},
	},
}

var directorFailures = []Kind{
	{
		TwoMasters, status.Critical, AnyDirector,
		Text{"Two directors are MASTER of $instance", "$reason", "check that VRRP gets through between them, and that their settings match"},
		Text{"$instance 出现两个 MASTER", "$reason", "请检查两台调度器之间 VRRP 是否互通、配置是否一致"},
	},
	{
		DataPathFrozen, status.Critical, AnyDirector,
		Text{"The data path can't be changed", "$reason", `run "drover datapath status" on $director`},
		Text{"无法修改数据面", "$reason", `请在 $director 上运行 "drover datapath status"`},
	},
	{
		NotForwarding, status.Critical, AnyDirector,
		Text{"The data path does not work", "$reason", `run "drover datapath load" on $director`},
		Text{"数据面无法工作", "$reason", `请在 $director 上运行 "drover datapath load"`},
	},
	{
		HookLost, status.Critical, AnyDirector,
		Text{"$interface has lost its hook", "its packets bypass the data path", `run "drover datapath load" on $director`},
		Text{"$interface 上的数据面程序已被移除", "报文不再经过数据面", `请在 $director 上运行 "drover datapath load"`},
	},
	{
		VipMisplaced, status.Critical, AnyDirector,
		Text{"$instance is out of step", "$reason", `run "drover vrrp $instance" on $director`},
		Text{"$instance 的状态与数据面不一致", "$reason", `请在 $director 上运行 "drover vrrp $instance"`},
	},
	{
		SetupFailed, status.Critical, AnyDirector,
		Text{"The director can't set up its host's network", "$reason", "check the interface and the line of the configuration"},
		Text{"调度器无法配置本机网络", "$reason", "请检查网卡和对应的配置行"},
	},
}

var massFailure = []Kind{
	{
		MassFailure, status.Critical, AnyDirector,
		Text{"Most real servers fail at once, so the pools stay unchanged", "", "check the director's own network first"},
		Text{"多数真实服务器同时故障，服务器池保持不变", "", "请先检查调度器自身的网络"},
	},
}

var databaseStopped = []Kind{
	{
		status.DatabaseStopped, status.Critical, Agent,
		Text{"The database takes no writes", "$reason", "$advice"},
		Text{"数据库无法写入", "$reason", "$advice"},
	},
}

var serviceOutages = []Kind{
	{
		ServiceDown, status.Critical, AnyDirector,
		Text{"$service has no real server left", "$server is down ($reason)", `run "drover checks --why $address" on $director`},
		Text{"$service 已没有可用的真实服务器", "$server 故障（$reason）", `请在 $director 上运行 "drover checks --why $address"`},
	},
	{
		SorryServes, status.Critical, AnyDirector,
		Text{"$service is on its sorry server", "$server is down ($reason)", `run "drover checks --why $address" on $director`},
		Text{"$service 正由 sorry server 顶替", "$server 故障（$reason）", `请在 $director 上运行 "drover checks --why $address"`},
	},
	{
		NoWriter, status.Critical, AnyDirector,
		Text{"$service has no primary", "all its servers are replicas", `run "drover mariadb status" on $address`},
		Text{"$service 没有主库", "所有服务器都是从库", `请在 $address 上运行 "drover mariadb status"`},
	},
	{
		ServiceEmpty, status.Critical, AnyDirector,
		Text{"$service sends no client to a real server", "their weights add up to $weight, and it needs $quorum$margin", "enable or add a server, or raise a weight"},
		Text{"$service 不再向真实服务器转发", "权重之和为 $weight，至少需要 $quorum$margin", "请启用或添加服务器，或调高权重"},
	},
}

var answersARP = []Kind{
	{
		status.AnswersARP, status.Critical, Agent,
		Text{"$machine answers ARP for the VIP $vip", "clients can bypass the director", `run "$command" on $machine`},
		Text{"$machine 在应答 VIP $vip 的 ARP 请求", "客户端可能绕过调度器", `请在 $machine 上运行 "$command"`},
	},
}
