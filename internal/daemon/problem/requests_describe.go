package problem

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A Found is a problem that still needs the value $director.
type Found struct {
	Code   status.Code
	Since  time.Time
	Values status.Values
}

// OfRequests returns the problems of a client_check: one for each failing server, or one for all if none works. name
// returns the name of a server's machine, or its address.
func OfRequests(c *status.ClientCheck, name func(netip.Addr) string) (found []Found) {
	if c.Unsent != "" && len(c.Failures) == 0 {
		return []Found{{Code: RequestNotSent, Values: status.Values{
			"service": c.Service.String(),
			"url":     c.URL,
			"reason":  c.Unsent,
		}}}
	}

	var servers []netip.Addr
	for i := range c.Failures {
		if s := c.Failures[i].Server; s.IsValid() && !slices.Contains(servers, s) {
			servers = append(servers, s)
		}
	}

	all := len(servers) > 1 && len(servers) >= min(c.Servers, 3) // a round reaches three
	if all {
		servers = nil
	}

	for _, server := range append(servers, netip.Addr{}) {
		failures := slices.DeleteFunc(slices.Clone(c.Failures), func(f status.RequestFailure) bool {
			return !all && f.Server != server
		})
		if len(failures) == 0 {
			continue
		}

		p := ofFailures(c, failures, server.IsValid())
		if server.IsValid() {
			at := name(server)
			p.Values["machine"] = at
			p.Values["address"] = server.String()
			p.Values["server"] = at
			set(p.Values, "via", c.Service.String()+" (server "+at+")", c.Service.String()+"（服务器 "+at+"）")
			set(p.Values, "place", at, at)
		}

		found = append(found, p)
	}

	return found
}

// ofFailures returns the problem for failures that belong together. Silence is critical only if two machines meet it
// without a router, because a filter may apply to one sender, or to requests that turn round at the router.
func ofFailures(c *status.ClientCheck, failures []status.RequestFailure, oneServer bool) Found {
	shown := &failures[0]
	since := failures[0].Since
	count := 0
	var senders, straight []string
	for i := range failures {
		f := &failures[i]
		count += f.Count

		if f.Since.Before(since) {
			since = f.Since
		}
		if f.Stage.Responded() {
			shown = f
		}

		senders = append(senders, f.From)
		if !f.Router.IsValid() {
			straight = append(straight, f.From)
		}
	}

	slices.Sort(senders)
	senders = slices.Compact(senders)
	v := status.Values{
		"service": c.Service.String(),
		"vip":     c.Service.Addr().String(),
		"url":     c.URL,
		"from":    strings.Join(senders, ", "),
		"via":     c.Service.String(),
		"stage":   string(shown.Stage),
		"count":   strconv.Itoa(count),
	}

	set(v, "place", "the real servers", "各真实服务器")
	sayProgress(v, shown)
	sayOption(v, shown, c.Timeout)
	sayCheck(v, shown, c)

	passes := func(w status.RequestWay) bool { return !w.ByRouter && w.Passed.After(since) }
	switch {
	case shown.Stage.Responded():
		if shown.Status/100 == 3 && oneServer && c.Servers > 1 { // a client follows it, and may get to another server
			v[Tentative] = "true"
		}
		return Found{RequestWrong, since, v}
	case len(slices.Compact(slices.Sorted(slices.Values(straight)))) > 1:
		return Found{RequestFails, since, v}
	case len(straight) == 0 && !oneServer && slices.ContainsFunc(c.Ways, passes):
		v["router"] = shown.Router.String()
		v["machine"] = shown.Router.String()
		return Found{RequestFailsByRouter, since, v}
	}

	return Found{RequestFailsFrom, since, v}
}

func set(v status.Values, name, english, chinese string) {
	v[name] = english
	v[name+InChinese] = chinese
}

// sayProgress sets $result to how far a request has got, and $fits to the causes that fit.
func sayProgress(v status.Values, f *status.RequestFailure) {
	bytes := strconv.FormatInt(f.Bytes, 10)
	set(v, "fits", "the application or something that it needs is broken, or a setting such as the port or proxy_protocol is wrong", "应用程序或其依赖有故障，或者端口、proxy_protocol 等设置有误")

	switch {
	case f.Lost:
		set(v, "result", "the SYN reaches no real server", "SYN 没有到达任何真实服务器")
		set(v, "fits", "another machine may answer for the VIP, or a route, a filter or an access rule may stop the SYN", "可能有其他机器应答了 VIP，或路由、过滤规则、访问规则拦截了 SYN")
	case f.Stage == checker.NoSYNACK:
		set(v, "result", "no SYN-ACK comes back", "没有收到 SYN-ACK")
		set(v, "fits", "the server may be down, or lack the VIP, a listener or a route back, or a firewall may drop the packets", "服务器可能已宕机，或缺少 VIP、监听程序、回程路由，也可能是防火墙丢弃了报文")
	case f.Stage == checker.SYNRefused:
		set(v, "result", "the connection is refused", "连接被拒绝")
		set(v, "fits", "no program may listen on the VIP, or a firewall may reject the SYN", "可能没有程序监听 VIP，或防火墙拒绝了 SYN")
	case f.Stage == checker.Stalled:
		set(v, "result", "the response stalls after "+bytes+" bytes", "响应在 "+bytes+" 字节后停滞")
		set(v, "fits", "the application may be slow or hang, or a small MTU or a filter may drop packets", "应用程序可能很慢或已卡住，或 MTU 过小、过滤规则导致丢包")
	case f.Stage == checker.Closed:
		set(v, "result", "the connection is closed after "+bytes+" bytes", "连接在 "+bytes+" 字节后被关闭")
		set(v, "fits", "the application may fail, or a firewall may reset the connection", "应用程序可能出错，或防火墙重置了连接")
	case f.Stage == checker.WrongStatus:
		set(v, "result", "status "+strconv.Itoa(f.Status), "状态码 "+strconv.Itoa(f.Status))
	case f.Stage == checker.WrongText:
		set(v, "result", "the wrong text", "的内容不符")
	default:
		set(v, "result", "a TLS error or invalid HTTP", "的是 TLS 错误或无效的 HTTP 响应")
	}
}

// sayOption sets $hint to the option of client_check that would accept the response, if the site
// may be working as intended.
func sayOption(v status.Values, f *status.RequestFailure, timeout float64) {
	switch {
	case f.Stage == checker.Stalled:
		set(v, "hint",
			fmt.Sprintf("; if the page is just slow, raise connect_timeout in client_check: a request may wait %g s at a time, and %g s in all",
				timeout, checker.VisitSteps*timeout),
			fmt.Sprintf("；如果只是页面慢，请调大 client_check 的 connect_timeout：目前每次最多等待 %g 秒，总共 %g 秒",
				timeout, checker.VisitSteps*timeout))
	case f.Stage == checker.WrongStatus && f.Status < 500:
		set(v, "fits", "the URL's host name or path may be wrong, or the site may send this status on purpose", "URL 的主机名或路径可能有误，也可能网站本来就返回这个状态码")
		set(v, "hint", fmt.Sprintf("; if the status is right, add %d to status_code in client_check", f.Status), fmt.Sprintf("；如果状态码无误，请把 %d 加入 client_check 的 status_code", f.Status))
	}
}

// sayCheck sets $check to the command that tells the causes apart, and $place if that does not run on a real server.
func sayCheck(v status.Values, f *status.RequestFailure, c *status.ClientCheck) {
	switch {
	case f.Lost:
		v["check"] = fmt.Sprintf("tcpdump -eni any host %s and port %d", c.Service.Addr(), c.Service.Port())
		set(v, "place", "the director", "调度器")
	case c.Mode != "" && (f.Stage == checker.NoSYNACK || f.Stage == checker.SYNRefused):
		v["check"] = "drover doctor --vip " + shell.Quote(c.Service.String()) + " --mode " + shell.Quote(c.Mode)
	default: // it shows listeners, half-open connections, unread requests and retransmissions
		v["check"] = "ss -tani"
	}
}
