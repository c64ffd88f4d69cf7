package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the name server for several sites.
const (
	DNSNotListening  status.Code = "dns_not_listening"
	DNSNameDown      status.Code = "dns_name_down"
	DNSAddressAbsent status.Code = "dns_address_absent"
	DNSWaiting       status.Code = "dns_waiting"
	DNSSiteDown      status.Code = "dns_site_down"
	DNSSiteDisabled  status.Code = "dns_site_disabled"
)

var dnsZone = []Kind{
	{
		DNSNotListening, status.Critical, Here,
		Text{"$director answers no DNS queries at $address", "$reason", `see "ss -lntup" on $director; the director tries again each second`},
		Text{"$director 未在 $address 上应答 DNS 查询", "$reason", `请在 $director 上查看 "ss -lntup"；调度器每秒重试一次`},
	},
	{
		DNSNameDown, status.Critical, Here,
		Text{"No site of $name is up", "answers have $sites all the same", `run "drover dns" on $director`},
		Text{"$name 没有可用的站点", "应答中仍会返回 $sites", `请在 $director 上运行 "drover dns"`},
	},
	{
		DNSAddressAbsent, status.Warning, Here,
		Text{"DNS queries to $address can't reach $director", "it lacks the address, and no vrrp_instance has it", `add the address, or correct "listen" on $director`},
		Text{"发往 $address 的 DNS 查询到不了 $director", "本机没有该地址，也没有 vrrp_instance 管理它", `请添加该地址，或在 $director 上修正 "listen"`},
	},
	{
		DNSWaiting, status.Warning, Here,
		Text{"$director does not answer for $zone yet", "the first checks of its sites have no result", `wait for their connect_timeout, or run "drover dns" on $director`},
		Text{"$director 尚未应答 $zone 的查询", "站点的首轮健康检查还没有结果", `请等待 connect_timeout 结束，或在 $director 上运行 "drover dns"`},
	},
	{
		DNSSiteDown, status.Warning, Here,
		Text{"Site $site is down", "$reason", `check the site, and the route to it from $director`},
		Text{"站点 $site 不可用", "$reason", `请检查该站点，以及 $director 到它的网络`},
	},
	{
		DNSSiteDisabled, status.Notice, Here,
		Text{"Site $site is disabled", "$reason", `remove that file on $director to bring it back`},
		Text{"站点 $site 已停用", "$reason", `在 $director 上删除该文件即可恢复`},
	},
}
