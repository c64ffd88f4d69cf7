package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of what "drover doctor" finds on a director that "drover deploy" has set up.
const (
	SiteOpen      status.Code = "site_open"
	SiteNotClosed status.Code = "site_not_closed"
)

var siteAccess = []Kind{{
	SiteNotClosed, status.Warning, Here,
	Text{"The site should be closed, but $machine leaves ports open", "unless a firewall stops them, visitors reach $ports", `on $machine, check no_accept and allow in keepalived.conf, and see "drover acl list" and "drover logs"`},
	Text{"网站应当只开放公布的端口，但 $machine 还开放着其他端口", "若没有防火墙拦截，访客可以访问 $ports", `请在 $machine 上检查 keepalived.conf 中的 no_accept 和 allow，并查看 "drover acl list" 和 "drover logs"`},
}, {
	SiteOpen, status.Notice, Here,
	Text{"The VIPs have more open ports than the site publishes", "unless a firewall stops them, visitors reach $ports", `add "other_ports closed" to site.conf, and "database_clients NETWORK" for outside clients of the database; then apply`},
	Text{"VIP 上开放的端口多于网站公布的端口", "若没有防火墙拦截，访客可以访问 $ports", `请在 site.conf 中加入 "other_ports closed"，并用 "database_clients NETWORK" 列出数据库的外部客户端，然后执行 apply`},
}}
