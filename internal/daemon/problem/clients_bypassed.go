package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for what Drover's data path bypasses, because it runs before netfilter.
const (
	SNATIgnored  status.Code = "snat_ignored"
	DNATBypassed status.Code = "dnat_bypassed"
	DropBypassed status.Code = "drop_bypassed"
	NATFTP       status.Code = "nat_ftp"
)

var firewallBypassed = []Kind{{
	SNATIgnored, status.Warning, AnyDirector,
	Text{"Source NAT does not apply to $service", "Drover forwards its packets before $rule sees them", `write "lb_kind FNAT" in place of "lb_kind NAT" on $director, or make it the servers' default gateway`},
	Text{"源地址转换对 $service 不起作用", "报文到达 $rule 之前就被 Drover 转发了", `请在 $director 上把 "lb_kind NAT" 改为 "lb_kind FNAT"，或把它设为这些服务器的默认网关`},
}, {
	DNATBypassed, status.Warning, AnyDirector,
	Text{"Destination NAT does not apply to $service", "Drover forwards its packets before $rule sees them", "remove the rule or the service on $director"},
	Text{"目的地址转换对 $service 不起作用", "报文到达 $rule 之前就被 Drover 转发了", "请在 $director 上删除这条规则或这个服务"},
}, {
	DropBypassed, status.Warning, AnyDirector,
	Text{"The firewall does not protect $service", "$rule denies $clients, but Drover forwards before netfilter", `run "$command" on $director, or allow the service in the firewall`},
	Text{"防火墙没有保护 $service", "$rule 拒绝 $clients，但 Drover 先于 netfilter 转发", `请在 $director 上运行 "$command"，或在防火墙中放行该服务`},
}}

var natFTP = []Kind{{
	NATFTP, status.Warning, AnyDirector,
	Text{"FTP transfers through $service fail", "the FTP helper works with NAT, and this service uses FULLNAT", "on $director, use NAT, or make the service persistent and have its servers announce the VIP"},
	Text{"经 $service 的 FTP 传输会失败", "FTP 辅助功能只支持 NAT，而该服务使用 FULLNAT", "请在 $director 上改用 NAT，或给该服务开启会话保持，并让服务器通告 VIP"},
}}

var _ = withEvidence(map[status.Code]Evidence{
	SNATIgnored:  {`"$text" matches its packets`, `"$text" 匹配它的报文`},
	DNATBypassed: {`"$text" matches its packets`, `"$text" 匹配它的报文`},
	DropBypassed: {"no access rule denies $clients", "没有访问规则拒绝 $clients"},
	NATFTP:       {"the service has port 21 and FULLNAT servers", "该服务使用 21 端口和 FULLNAT 服务器"},
})
