package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// This file has the warnings about directors, pools and contact between machines.

var hostWarnings = []Kind{
	{
		NoDefaultRoute, status.Warning, AnyDirector,
		Text{"The director has no $family default route", "it drops the replies of NAT servers", "add the route again"},
		Text{"调度器没有 $family 默认路由", "NAT 真实服务器的响应被丢弃", "请重新添加默认路由"},
	},
	{
		DeviceDeleted, status.Warning, AnyDirector,
		Text{
			"The interface $interface of the data path is missing", "",
			`bring it back, or run "drover datapath load" on $director if it is gone for good`,
		},
		Text{"数据面缺少接口 $interface", "", `请恢复该接口；若不再使用，请在 $director 上运行 "drover datapath load"`},
	},
	{
		LROIsOn, status.Warning, AnyDirector,
		Text{
			"$interface has LRO on", "the packets that it merges are too big to forward",
			`run "drover datapath load" on $director, which may reset the link`,
		},
		Text{"$interface 开启了 LRO", "它合并出的报文过大，无法转发", `请在 $director 上运行 "drover datapath load"，链路可能会重置`},
	},
	{
		VLANKeepsTags, status.Warning, AnyDirector,
		Text{
			"$interface keeps VLAN tags in its frames", "they are not balanced",
			`run "ip link set $interface type vlan reorder_hdr on" on $director`,
		},
		Text{"$interface 把 VLAN 标签留在帧里", "这些帧不会被调度", `请在 $director 上运行 "ip link set $interface type vlan reorder_hdr on"`},
	},
	{
		ServerNeeded, status.Warning, Here,
		Text{"$server asks to be drained, but stays in $service", "the pool can't spare it", "bring another server back before it stops"},
		Text{"$server 请求排空，但仍留在 $service 中", "服务器池不能没有它", "请在它停机前恢复另一台服务器"},
	},
}

var serverDown = []Kind{
	{
		ServerDown, status.Warning, AnyDirector,
		Text{"$server is down", "$reason", `run "drover checks --why $address" on $director`},
		Text{"$server 故障", "$reason", `请在 $director 上运行 "drover checks --why $address"`},
	},
	{
		ServerFull, status.Warning, AnyDirector,
		Text{`$server answers "Too many connections"`, "MYSQL_CHECK still passes, so it stays in its pool", "read SHOW PROCESSLIST there, or raise max_connections"},
		Text{`$server 返回 "Too many connections"`, "MYSQL_CHECK 仍算通过，所以它还在服务器池中", "请在该服务器上查看 SHOW PROCESSLIST，或调大 max_connections"},
	},
	{
		ServerUnsteady, status.Warning, AnyDirector,
		Text{"$server has only just begun to answer again", "its checks had timed out", "if it keeps leaving its pool, look at its load"},
		Text{"$server 刚刚恢复响应", "此前它的健康检查超时", "如果它反复被移出服务器池，请查看它的负载"},
	},
}

var lostRedundancy = []Kind{
	{
		QuorumLost, status.Warning, AnyDirector,
		Text{"$service has lost its quorum", "the weights add up to $weight, and the quorum is $quorum$margin", "bring a server back"},
		Text{"$service 未达到 quorum", "权重之和为 $weight，quorum 为 $quorum$margin", "请恢复一台服务器"},
	},
	{
		DirectorSilent, status.Warning, Here,
		Text{"The director $machine is silent", "$reason", "check that it runs and can be reached"},
		Text{"调度器 $machine 失联", "$reason", "请检查它是否在运行、网络是否可达"},
	},
}

var failoverRisks = []Kind{
	{
		RouterFault, status.Warning, AnyDirector,
		Text{"$instance is in FAULT and can't take over", "$reason", `run "drover vrrp $instance" on $director`},
		Text{"$instance 处于 FAULT，无法接管", "$reason", `请在 $director 上运行 "drover vrrp $instance"`},
	},
	{
		OtherAddresses, status.Warning, Here,
		Text{"The directors disagree on the VIPs of $instance", "$reason", "make virtual_ipaddress the same on all of them"},
		Text{"各调度器上 $instance 的 VIP 不一致", "$reason", "请统一各调度器的 virtual_ipaddress"},
	},
	{
		BFDDown, status.Warning, AnyDirector,
		Text{"BFD session $instance is down", "$reason", "check the link to $address"},
		Text{"BFD 会话 $instance 中断", "$reason", "请检查到 $address 的链路"},
	},
	{
		status.AnnouncesARP, status.Warning, Agent,
		Text{"$machine can announce the VIP $vip in its ARP requests", "", `run "$command" on $machine`},
		Text{"$machine 的 ARP 请求可能通告 VIP $vip", "", `请在 $machine 上运行 "$command"`},
	},
	{
		status.DatabaseAtRisk, status.Warning, Agent,
		Text{"The database is at risk", "$reason", "$advice"},
		Text{"数据库有风险", "$reason", "$advice"},
	},
}

var directorWarnings = []Kind{
	{
		PartFailed, status.Warning, AnyDirector,
		Text{"The director's part $part has failed", "$reason", `see "drover logs" on $director`},
		Text{"调度器的 $part 模块出错", "$reason", `请在 $director 上查看 "drover logs"`},
	},
	{
		ReloadRefused, status.Warning, AnyDirector,
		Text{"The last reload was refused", "$reason", `fix the file and run "drover reload" on $director`},
		Text{"上次重载被拒绝", "$reason", `请修正配置后在 $director 上运行 "drover reload"`},
	},
	{
		LeftOut, status.Warning, AnyDirector,
		Text{"Left out: $item", "", `fix the file and run "drover reload" on $director`},
		Text{"未生效：$item", "", `请修正配置后在 $director 上运行 "drover reload"`},
	},
	{
		StateUnsaved, status.Warning, AnyDirector,
		Text{"The state file can't be written, so a restart loses new overrides", "$reason", "check the disk"},
		Text{"状态文件无法写入，重启会丢失新的手动调整", "$reason", "请检查磁盘"},
	},
}

var peerContact = []Kind{
	{
		SyncAlone, status.Warning, Here,
		Text{"Connection sync hears no other director", "a failover would break open connections", `run "drover sync" on each director`},
		Text{"连接同步收不到其他调度器的消息", "主备切换会中断现有连接", `请在每台调度器上运行 "drover sync"`},
	},
	{
		SyncBehind, status.Warning, Here,
		Text{"Connection sync with $address is behind", "a failover would break some connections", `run "drover sync" on $director`},
		Text{"与 $address 的连接同步有延迟", "主备切换会中断部分连接", `请在 $director 上运行 "drover sync"`},
	},
	{
		SyncStranded, status.Warning, Here,
		Text{"Other directors use a real server that this one lacks", "its connections stall if the router moves them here", `compare "ipvsadm -Ln" on $director with the other directors`},
		Text{"其他调度器使用了本机没有的真实服务器", "路由器把这些连接切到本机后，连接会卡住", `请对比 $director 与其他调度器的 "ipvsadm -Ln" 输出`},
	},
	{
		PeerRefused, status.Warning, Here,
		Text{"This director can't talk to $machine", "$reason", "check its $file and its version of Drover"},
		Text{"本调度器无法与 $machine 通信", "$reason", "请检查它的 $file 和 Drover 版本"},
	},
	{
		AgentSilent, status.Warning, Here,
		Text{"The agent of $machine is silent", "$reason", `run "systemctl status drover-agent" on $machine`},
		Text{"$machine 的 agent 失联", "$reason", `请在 $machine 上运行 "systemctl status drover-agent"`},
	},
}
