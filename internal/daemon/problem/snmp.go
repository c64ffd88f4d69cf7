package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the director's session with snmpd.
const (
	SNMPUnreachable status.Code = "snmpd_unreachable"
	SNMPRefused     status.Code = "snmpd_refuses"
)

var snmpSession = []Kind{{
	SNMPUnreachable, status.Warning, AnyDirector,
	Text{"SNMP is enabled, but the director can't reach snmpd", "$reason", `start snmpd on $director, with "master agentx" in snmpd.conf, or turn SNMP off`},
	Text{"已启用 SNMP，但调度器连不上 snmpd", "$reason", `请在 $director 上启动 snmpd，并在 snmpd.conf 中写上 "master agentx"；不需要 SNMP 则将其关闭`},
}, {
	SNMPRefused, status.Warning, AnyDirector,
	Text{"snmpd refuses one of the director's MIBs", "$reason", "check whether keepalived or another director uses the same snmpd as $director"},
	Text{"snmpd 拒绝注册调度器的 MIB", "$reason", "请检查是否有 keepalived 或其他调度器与 $director 共用同一个 snmpd"},
}}
