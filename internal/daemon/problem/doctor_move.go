package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of what would stop working if a director moved from ip_vs and keepalived to Drover. None is a fault today.
const (
	MoveKernel   status.Code = "move_kernel"
	MoveFeature  status.Code = "move_feature"
	MoveFTP      status.Code = "move_ftp"
	MoveMark     status.Code = "move_mark"
	MoveFirewall status.Code = "move_firewall"
	MoveDevice   status.Code = "move_device"
	MoveSysctl   status.Code = "move_sysctl"
	MoveTune     status.Code = "move_tune"
	MoveKeyword  status.Code = "move_keyword"
)

var moveObstacles = []Kind{
	{
		MoveKernel, status.Notice, Here,
		Text{"Linux $release can't run Drover's BPF data path", "", "Drover will use ip_vs here; BPF needs Linux 6.1 or later"},
		Text{"Linux $release 无法运行 Drover 的 BPF 数据面", "", "Drover 在本机将使用 ip_vs；BPF 需要 Linux 6.1 或更高版本"},
	},
	{
		MoveFeature, status.Notice, Here,
		Text{"$service uses $feature, which Drover does not support", "", "change that, or leave this service on ip_vs"},
		Text{"$service 使用了 Drover 不支持的 $feature", "", "请改用其他方式，或让该服务继续使用 ip_vs"},
	},
	{
		MoveFTP, status.Notice, Here,
		Text{"Open FTP sessions through $service may hang", "ip_vs_ftp shifts their sequence numbers, and does not say how far", "move when none is open, or let the clients log in again"},
		Text{"经过 $service 的现有 FTP 会话可能卡住", "ip_vs_ftp 调整过它们的序列号，而偏移量无法读出", "请在没有会话时迁移，或让客户端重新登录"},
	},
	{
		MoveMark, status.Notice, Here,
		Text{"$service would get no packets", "Drover does not see the firewall's marks", `copy the rules with "drover mark import" on $machine`},
		Text{"$service 将收不到报文", "Drover 看不到防火墙打的标记", `请在 $machine 上用 "drover mark import" 导入这些规则`},
	},
	{
		MoveFirewall, status.Notice, Here,
		Text{"$rule would not apply to balanced packets", "Drover runs before netfilter", "$advice"},
		Text{"$rule 将不再作用于被调度的报文", "Drover 先于 netfilter 处理报文", "$advice"},
	},
	{
		MoveDevice, status.Notice, Here,
		Text{"Drover would not balance packets that arrive on $interface", "that device has no Ethernet header", "have clients of $vip arrive on an Ethernet device"},
		Text{"Drover 不会调度从 $interface 进入的报文", "该设备没有以太网头", "请让访问 $vip 的客户端从以太网设备进入"},
	},
	{
		MoveSysctl, status.Notice, Here,
		Text{"net.ipv4.vs.$name = $value has no counterpart", "$reason", "check that the site works without it"},
		Text{"net.ipv4.vs.$name = $value 没有对应的设置", "$reason", "请确认站点不依赖它"},
	},
	{
		MoveTune, status.Notice, Here,
		Text{"Drover does not read net.ipv4.vs.$name", "", `after the move, run "$command" on $machine`},
		Text{"Drover 不读取 net.ipv4.vs.$name", "", `迁移后请在 $machine 上运行 "$command"`},
	},
	{
		MoveKeyword, status.Notice, Here,
		Text{"$keyword at $at works differently or not at all", "$reason", "check that the site does not depend on it"},
		Text{"$at 处的 $keyword 行为不同或不起作用", "$reason", "请确认站点不依赖它"},
	},
}
