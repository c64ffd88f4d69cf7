package problem

import (
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// The codes of the problems with a proxy's traffic and its reports.
const (
	ProxySiteFailing    status.Code = "proxy_site_failing"
	ProxySiteUnanswered status.Code = "proxy_site_unanswered"
	ProxySiteMasked     status.Code = "proxy_site_masked"
	ProxySiteCut        status.Code = "proxy_site_cut"
	ProxyLogLost        status.Code = "proxy_log_lost"
	ProxyClosed         status.Code = "proxy_closed"
)

// OfProxy reports whether code is a known problem of a layer-7 proxy. An agent may pass those on.
func OfProxy(code status.Code) bool {
	_, known := Lookup(code)
	return known && strings.HasPrefix(string(code), "proxy_")
}

var proxyTraffic = []Kind{
	{
		ProxySiteFailing, status.Critical, Here,
		Text{"Most requests for the site $site fail", "$errors of $requests in the last minute got a status of 5xx", `run "drover proxy sites" on $machine, and read the servers' logs`},
		Text{"站点 $site 的大部分请求失败", "最近一分钟的 $requests 个请求中有 $errors 个返回 5xx", `请在 $machine 上运行 "drover proxy sites"，并查看服务器的日志`},
	},
	{
		ProxySiteMasked, status.Warning, Here,
		Text{"Most requests for the site $site end in an error page", "$errors of $requests in the last minute failed with 5xx, which error_page hides behind another status", "read the servers' logs, and the proxy's on $machine"},
		Text{"站点 $site 的大部分请求转到了错误页", "最近一分钟的 $requests 个请求中有 $errors 个出现 5xx，error_page 改写了状态码", "请查看服务器的日志和 $machine 上代理的日志"},
	},
	{
		ProxySiteUnanswered, status.Warning, Here,
		Text{"Some requests for the site $site get no answer", "$errors of $requests in the last minute broke or timed out at a server", "read the proxy's log on $machine, and the servers' logs"},
		Text{"站点 $site 的部分请求没有得到应答", "最近一分钟的 $requests 个请求中有 $errors 个在服务器上中断或超时", "请查看 $machine 上代理的日志和服务器的日志"},
	},
	{
		ProxySiteCut, status.Warning, Here,
		Text{"Responses of the site $site are cut off", "$errors of $requests in the last minute broke off while their clients were reading", "read the proxy's log on $machine"},
		Text{"站点 $site 的响应被截断", "最近一分钟的 $requests 个响应中有 $errors 个在客户端接收途中中断", "请查看 $machine 上代理的日志"},
	},
	{
		ProxyLogLost, status.Warning, Here,
		Text{"The proxy's access log loses lines", "$reason; lost so far: $count", "check the log's disk or reader on $machine"},
		Text{"代理的访问日志有丢失", "$reason；已丢失 $count 行", "请检查 $machine 上日志所在的磁盘或读取日志的程序"},
	},
	{
		ProxyClosed, status.Warning, Here,
		Text{"The proxy $name doesn't let $user read its status", "", `add api_user $user administer delegate to its drover block, and run "drover proxy reload" on $machine`},
		Text{"代理 $name 不允许 $user 读取状态", "", `请在它的 drover 块中加入 api_user $user administer delegate，再在 $machine 上运行 "drover proxy reload"`},
	},
}
