package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// FailoverWaits is the code of a primary whose machine is off, and which failover auto does not replace.
const FailoverWaits status.Code = "failover_waits"

var failoverWaits = []Kind{
	{
		FailoverWaits, status.Critical, Here,
		Text{"$machine is off, and no replica takes over", "$reason", `start it, or run "drover mariadb failover" on $survivor`},
		Text{"$machine 已宕机，且没有从库接管", "$reason", `请启动它，或在 $survivor 上运行 "drover mariadb failover"`},
	},
}
