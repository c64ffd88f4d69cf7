package problem

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// dnsRefused is the code with which a name server turns a client away (RFC 1035, Section 4.1.1).
const dnsRefused = 5

var dnsCodes = map[int]string{1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", dnsRefused: "REFUSED"}

// requestWords fills in the values that describe a failed request:
//
//   - $result: how far the request has got
//   - $fits: the causes that fit
//   - $hint: what would let the request pass, if the site may be working as intended
//   - $check and $place: the command that tells the causes apart, and where to run it
//   - $program: whose logs to read
type requestWords struct {
	values  status.Values
	check   *status.ClientCheck
	failure *status.RequestFailure
	scheme  checker.Scheme
}

func (w requestWords) set(name, english, chinese string) { set(w.values, name, english, chinese) }

func (w requestWords) say() {
	w.set("place", "the real servers", "各真实服务器")
	w.set("fits", "the application or something that it needs is broken, or a setting such as the port or proxy_protocol is wrong", "应用程序或其依赖有故障，或者端口、proxy_protocol 等设置有误")
	w.set("program", "the server's program", "的服务程序")

	if w.scheme.IsHTTP() {
		w.set("program", "the web server and the application", "的 Web 服务器和应用程序")
	}

	switch {
	case w.failure.Stage.Responded():
		w.sayResponse()
	case w.check.UDP:
		w.sayNoReply()
	default:
		w.sayNoResponse()
	}

	w.sayCommand()
}

func (w requestWords) sayNoResponse() {
	f := w.failure
	bytes := strconv.FormatInt(f.Bytes, 10)

	switch {
	case f.Lost:
		w.set("result", "the SYN reaches no real server", "SYN 没有到达任何真实服务器")
		w.set("fits", "another machine may answer for the VIP, or a route, a filter or an access rule may stop the SYN", "可能有其他机器应答了 VIP，或路由、过滤规则、访问规则拦截了 SYN")
	case f.Stage == checker.NoSYNACK:
		w.set("result", "no SYN-ACK comes back", "没有收到 SYN-ACK")
		w.set("fits", "the server may be down, or lack the VIP, a listener or a route back, or a firewall may drop the packets", "服务器可能已宕机，或缺少 VIP、监听程序、回程路由，也可能是防火墙丢弃了报文")
	case f.Stage == checker.SYNRefused:
		w.set("result", "the connection is refused", "连接被拒绝")
		w.set("fits", "no program may listen on the VIP, or a firewall may reject the SYN", "可能没有程序监听 VIP，或防火墙拒绝了 SYN")
	case f.Stage == checker.Stalled:
		w.set("result", "the response stalls after "+bytes+" bytes", "响应在 "+bytes+" 字节后停滞")
		if f.InTLSHandshake {
			w.set("result", "the TLS handshake stalls after "+bytes+" bytes", "TLS 握手在 "+bytes+" 字节后停滞")
		}

		w.set("fits", "the application may be slow or hang, or a small MTU or a filter may drop packets", "应用程序可能很慢或已卡住，或 MTU 过小、过滤规则导致丢包")
		w.sayTimeout()
	default:
		w.set("result", "the connection is closed after "+bytes+" bytes", "连接在 "+bytes+" 字节后被关闭")
		if f.InTLSHandshake {
			w.set("result", "the connection is closed during the TLS handshake", "连接在 TLS 握手期间被关闭")
		}

		w.set("fits", "the application may fail, or a firewall may reset the connection", "应用程序可能出错，或防火墙重置了连接")
	}
}

func (w requestWords) sayTimeout() {
	slow, slowZh := "server", "服务器"
	if w.scheme.IsHTTP() {
		slow, slowZh = "page", "页面"
	}

	step := w.check.Timeout
	w.set("hint",
		fmt.Sprintf("; if the %s is just slow, raise connect_timeout in client_check: a request may wait %g s at a time, and %g s in all",
			slow, step, checker.VisitSteps*step),
		fmt.Sprintf("；如果只是%s慢，请调大 client_check 的 connect_timeout：目前每次最多等待 %g 秒，总共 %g 秒",
			slowZh, step, checker.VisitSteps*step))
}

func (w requestWords) sayNoReply() {
	switch {
	case w.failure.Lost:
		w.set("result", "the datagram reaches no real server", "数据报没有到达任何真实服务器")
		w.set("fits", "another machine may answer for the VIP, or a route, a filter or an access rule may stop the datagram", "可能有其他机器应答了 VIP，或路由、过滤规则、访问规则拦截了数据报")
	case w.failure.Stage == checker.SYNRefused:
		w.set("result", `ICMP says "port unreachable"`, "收到 ICMP 端口不可达")
		w.set("fits", "no program may listen on the VIP, or a firewall may reject the datagram", "可能没有程序监听 VIP，或防火墙拒绝了数据报")
	default:
		w.set("result", "no reply comes back", "没有收到应答")
		w.set("fits", "the server may be down, or lack the VIP, a listener or a route back, its program may hang, or a firewall may drop the packets", "服务器可能已宕机，或缺少 VIP、监听程序、回程路由，也可能是程序卡住或防火墙丢弃了报文")
		if w.scheme == checker.SchemeUDP {
			w.set("hint", "; if clients are served, check the payload in client_check: the default is random bytes", "；如果客户端访问正常，请检查 client_check 的 payload，默认发送的是随机字节")
		}
	}
}

func (w requestWords) sayResponse() {
	f := w.failure
	switch {
	case f.Stage == checker.WrongStatus && w.scheme.IsHTTP():
		w.sayStatus()
	case f.Stage == checker.WrongStatus:
		w.sayRefusal()
	case f.Stage == checker.BadCertificate:
		w.sayCertificate()
	case f.Stage == checker.WrongSource:
		vip := w.check.Service.Addr().String()
		w.set("result", "a reply from "+f.ReplyFrom.String(), "的应答来自 "+f.ReplyFrom.String())
		w.set("fits", "clients accept replies only from the VIP, and a program that listens on all addresses may reply from another", "客户端只接受来自 VIP 的应答，而监听所有地址的程序可能用别的地址应答")
		w.set("hint", "; have it listen on "+vip, "；请让它监听 "+vip)
	case f.Stage == checker.WrongText && w.scheme == checker.SchemeUDP:
		w.set("result", "the wrong reply", "的应答不符")
	case f.Stage == checker.WrongText:
		w.set("result", "the wrong text", "的内容不符")
	case f.InTLSHandshake:
		w.set("result", "an error in the TLS handshake", "了 TLS 握手错误")
		w.set("fits", "the port may not speak TLS, or the server may lack a certificate for the name, or want one from the client", "该端口可能没有启用 TLS，或服务器缺少这个域名的证书，也可能要求客户端证书")
	case w.scheme.IsHTTP():
		w.set("result", "a TLS error or invalid HTTP", "的是 TLS 错误或无效的 HTTP 响应")
	default:
		protocol := strings.Replace(strings.ToUpper(string(w.scheme)), "MYSQL", "MySQL", 1)
		w.set("result", "something that is not "+protocol, "的不是 "+protocol+" 响应")
	}
}

func (w requestWords) sayStatus() {
	number := strconv.Itoa(w.failure.Status)
	w.set("result", "status "+number, "状态码 "+number)

	if w.failure.Status < 500 {
		w.set("fits", "the URL's host name or path may be wrong, or the site may send this status on purpose", "URL 的主机名或路径可能有误，也可能网站本来就返回这个状态码")
		w.set("hint", "; if the status is right, add "+number+" to status_code in client_check", "；如果状态码无误，请把 "+number+" 加入 client_check 的 status_code")
	}
}

func (w requestWords) sayRefusal() {
	code := w.failure.Status
	number := strconv.Itoa(code)

	refusal, refusalZh := "SMTP status "+number, "SMTP 状态码 "+number
	switch w.scheme {
	case checker.SchemeMySQL:
		refusal, refusalZh = "MySQL error "+number, "MySQL 错误 "+number
	case checker.SchemeDNS:
		refusal = "DNS error " + cmp.Or(dnsCodes[code], number)
		refusalZh = "DNS 错误 " + cmp.Or(dnsCodes[code], number)
	default:
	}

	w.set("result", refusal, "了 "+refusalZh)
	if refusesSender(w.scheme, w.failure) {
		w.set("result", "the server answers with "+refusal, "服务器返回 "+refusalZh)
		w.set("fits", "its settings may turn this client or this request away", "它的配置可能不接受这个客户端或这个请求")
	}

	switch {
	case w.scheme == checker.SchemeDNS && code == dnsRefused:
		w.set("hint", "; if clients are served, give client_check a name and a type that the server has: the default type is SOA", "；如果客户端访问正常，请在 client_check 中写上服务器能解析的域名和 type，默认的 type 是 SOA")
	case w.scheme != checker.SchemeMySQL:
	case code == checker.MySQLOffline:
		w.set("fits", "the server is in offline_mode", "服务器处于 offline_mode")
	case code == checker.MySQLTooManyConnections:
		w.set("fits", "the server has reached max_connections", "服务器的连接数已达到 max_connections")
	case code == checker.MySQLHostNotAllowed:
		w.set("fits", "it has no account for the address that the request comes from", "请求的来源地址没有对应的账号")
		w.set("hint", "; if clients are served, create the account drover_check for that address, without a password or privileges", "；如果客户端访问正常，请为该地址创建没有密码和权限的账号 drover_check")
	case code == checker.MySQLHostBlocked:
		w.set("fits", "it has blocked the request's address after max_connect_errors", "来源地址的连接错误超过 max_connect_errors，已被封禁")
		w.set("hint", `; "mysqladmin flush-hosts" lifts the block`, `；"mysqladmin flush-hosts" 可以解除封禁`)
	}
}

func (w requestWords) sayCertificate() {
	switch w.failure.Flaw {
	case checker.FlawTime:
		w.set("result", "a certificate that is out of date", "的证书不在有效期内")
		w.set("fits", "it has expired or is not yet valid, or the clock of "+w.failure.From+" is wrong", "证书已过期或尚未生效，也可能是 "+w.failure.From+" 的时钟不准")
	case checker.FlawName:
		w.set("result", "a certificate for another name", "的是其他域名的证书")
		w.set("fits", "the server may lack a certificate for the name, or the URL's host name may be wrong", "服务器可能缺少这个域名的证书，也可能是 URL 的主机名有误")
	default:
		w.set("result", "a certificate that is not trusted", "的证书不受信任")
		w.set("fits", "the server may leave out an intermediate certificate, or the CA may be private", "服务器可能没有发送中间证书，也可能证书由私有 CA 签发")
		w.set("hint", "; for a private CA, set ca in client_check", "；如果是私有 CA，请在 client_check 中设置 ca")
	}
}

func (w requestWords) sayCommand() {
	service := w.check.Service
	unopened := w.failure.Stage == checker.NoSYNACK || w.failure.Stage == checker.SYNRefused

	switch {
	case w.failure.Lost:
		w.values["check"] = fmt.Sprintf("tcpdump -eni any host %s and port %d", service.Addr(), service.Port())
		w.set("place", "the director", "调度器")
	case refusesSender(w.scheme, w.failure): // the program logs whom it refuses
		w.values["check"] = "journalctl -e"
	case w.check.Mode != "" && unopened:
		w.values["check"] = "drover doctor --vip " + shell.Quote(service.String()) + " --mode " + shell.Quote(w.check.Mode)
	case w.check.UDP: // it shows listeners and unread datagrams
		w.values["check"] = "ss -uan"
	default: // it shows listeners, half-open connections, unread requests and retransmissions
		w.values["check"] = "ss -tani"
	}
}
