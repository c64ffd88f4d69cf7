package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of machines that are off, and of directors whose services differ.
const (
	PrimaryOff     status.Code = "primary_off"
	MachineOff     status.Code = "machine_off"
	ServiceMissing status.Code = "service_missing"
	ServerMissing  status.Code = "server_missing"
	ServicesDiffer status.Code = "services_differ"
)

var machinesOff = []Kind{
	{
		PrimaryOff, status.Critical, Here,
		Text{"$machine is off", "it was the primary, so the database takes no writes", `start it, or run "drover mariadb failover" on $survivor`},
		Text{"$machine 已宕机", "它是主库，数据库因此无法写入", `请启动它，或在 $survivor 上运行 "drover mariadb failover"`},
	},
	{
		MachineOff, status.Warning, Here,
		Text{"$machine does not answer", "it may be off or cut off, and $reason", "check its power and its network"},
		Text{"$machine 没有响应", "可能已宕机或网络中断；$reason", "请检查它的电源和网络"},
	},
}

var directorsDiffer = []Kind{
	{
		ServiceMissing, status.Warning, Here,
		Text{"$lacking lacks the service $service", "only $having has it, so it works only while $having is MASTER", `make the files the same, and run "drover reload" on $lacking`},
		Text{"$lacking 缺少服务 $service", "只有 $having 配置了它，因此仅在 $having 为 MASTER 时可用", `请统一两边的配置，再在 $lacking 上运行 "drover reload"`},
	},
	{
		ServerMissing, status.Warning, Here,
		Text{"$lacking lacks the real server $real_server in $service", "only $having has it", `make the files the same, and run "drover reload" on $lacking`},
		Text{"$lacking 的 $service 缺少真实服务器 $real_server", "只有 $having 配置了它", `请统一两边的配置，再在 $lacking 上运行 "drover reload"`},
	},
	{
		ServicesDiffer, status.Warning, Here,
		Text{"$director and $peer differ in $service", "$setting is $here on $director and $there on $peer", `make the files the same, and run "drover reload" on each director`},
		Text{"$director 与 $peer 的 $service 配置不一致", "$setting 在 $director 上是 $here，在 $peer 上是 $there", `请统一两边的配置，再在每台调度器上运行 "drover reload"`},
	},
}

var _ = withCauses(map[status.Code][]Cause{MachineOff: {CauseServerOff, "network"}})
