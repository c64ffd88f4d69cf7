package problem

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestOfRequests(t *testing.T) {
	began := time.Unix(100, 0)
	router := netip.MustParseAddr("192.0.2.254")
	fail := func(from string, server byte, stage checker.Stage) status.RequestFailure {
		f := status.RequestFailure{From: strings.TrimSuffix(from, "+"), Count: 2, Since: began, Progress: checker.Progress{Stage: stage, Status: 500, Bytes: 7}}
		f.Lost = server == 0
		if !f.Lost {
			f.Server = netip.AddrFrom4([4]byte{192, 0, 2, server})
		}
		if f.From != from {
			f.Router = router
		}

		return f
	}

	type failures = []status.RequestFailure
	straight := []status.RequestWay{{Passed: began.Add(time.Second)}}
	for name, row := range map[string]struct {
		status.ClientCheck
		want []string // the code, the machine, the senders, the count and the result
	}{
		"all is well": {},
		"not sent":    {status.ClientCheck{Unsent: "why"}, []string{"request_not_sent||||"}},
		"two servers": {
			status.ClientCheck{Servers: 3, Failures: failures{fail("a", 1, checker.Stalled), fail("b+", 1, checker.WrongStatus), fail("a", 2, checker.WrongText)}},
			[]string{"request_wrong|rs1|a, b|4|status 500", "request_wrong|rs2|a|2|the wrong text"},
		},
		"all servers": {
			status.ClientCheck{Servers: 2, Failures: failures{fail("a", 1, checker.Garbled), fail("a", 2, checker.Garbled)}},
			[]string{"request_wrong||a|4|a TLS error or invalid HTTP"},
		},
		"the only server": {
			status.ClientCheck{Servers: 1, Failures: failures{fail("a", 1, checker.NoSYNACK), fail("b", 1, checker.NoSYNACK)}},
			[]string{"request_fails|rs1|a, b|4|no SYN-ACK comes back"},
		},
		"one sender": {
			status.ClientCheck{Servers: 3, Failures: failures{fail("a", 1, checker.SYNRefused), fail("a", 1, checker.SYNRefused), fail("b+", 1, checker.SYNRefused)}},
			[]string{"request_fails_from|rs1|a, b|6|the connection is refused"},
		},
		"the router": {
			status.ClientCheck{Ways: straight, Failures: failures{fail("a+", 0, checker.NoSYNACK)}},
			[]string{"request_fails_by_router|192.0.2.254|a|2|the SYN reaches no real server"},
		},
		"the router, with all servers": {
			status.ClientCheck{Servers: 2, Ways: straight, Failures: failures{fail("a+", 1, checker.Stalled), fail("a+", 2, checker.Stalled)}},
			[]string{"request_fails_by_router|192.0.2.254|a|4|the response stalls after 7 bytes"},
		},
		"nothing has passed since": {
			status.ClientCheck{Ways: []status.RequestWay{{Passed: began}, {ByRouter: true, Passed: began.Add(time.Second)}}, Failures: failures{fail("a+", 0, checker.NoSYNACK)}},
			[]string{"request_fails_from||a|2|the SYN reaches no real server"},
		},
		"one server by the router": {
			status.ClientCheck{Ways: straight, Failures: failures{fail("a+", 1, checker.Closed)}},
			[]string{"request_fails_from|rs1|a|2|the connection is closed after 7 bytes"},
		},
	} {
		row.URL = "http://a/"
		var got []string
		for _, p := range OfRequests(&row.ClientCheck, func(a netip.Addr) string { return "rs" + a.String()[8:] }) {
			got = append(got, strings.Join([]string{string(p.Code), p.Values["machine"], p.Values["from"], p.Values["count"], p.Values["result"]}, "|"))
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestAdviceForRequests(t *testing.T) {
	const slow = "; if the page is just slow, raise connect_timeout in client_check: a request may wait 3 s at a time, and 12 s in all"
	const logs, apart = "see the logs of the web server and the application on the real servers", "to tell these apart, run "
	for name, row := range map[string]struct {
		checker.Progress
		mode, want string
	}{
		"an error":    {checker.Progress{Stage: checker.WrongStatus, Status: 500}, "", logs},
		"a redirect":  {checker.Progress{Stage: checker.WrongStatus, Status: 302}, "", logs + "; if the status is right, add 302 to status_code in client_check"},
		"wrong text":  {checker.Progress{Stage: checker.WrongText, Status: 200}, "", logs},
		"slow":        {checker.Progress{Stage: checker.Stalled}, "dr", apart + `"ss -tani" on the real servers` + slow},
		"silent":      {checker.Progress{Stage: checker.NoSYNACK}, "dr", apart + `"drover doctor --vip 192.0.2.100:80 --mode dr" on the real servers`},
		"refused":     {checker.Progress{Stage: checker.SYNRefused}, "tun", apart + `"drover doctor --vip 192.0.2.100:80 --mode tun" on the real servers`},
		"without VIP": {checker.Progress{Stage: checker.NoSYNACK}, "", apart + `"ss -tani" on the real servers`},
		"lost":        {checker.Progress{Stage: checker.NoSYNACK}, "dr", apart + `"tcpdump -eni any host 192.0.2.100 and port 80" on the director`},
	} {
		c := status.ClientCheck{URL: "http://a/", Service: netip.MustParseAddrPort("192.0.2.100:80"), Timeout: 3, Mode: row.mode, Failures: []status.RequestFailure{{Progress: row.Progress, Lost: name == "lost"}}}
		found := OfRequests(&c, nil)[0]
		p := Describe(found.Code, found.Since, found.Values)
		if p.Advice != row.want || p.Why == "" || !IsRequestFailure(p.Code) || strings.Contains(p.Chinese.Advice, "器 上") {
			t.Errorf("%s: got %+v, want %q", name, p, row.want)
		}
	}

	if IsRequestFailure(RequestNotSent) || !IsRequestFailure(RequestFails) || !IsRequestFailure(RequestFailsByRouter) {
		t.Error("only failed requests are failures")
	}
}

func TestSpacesInChinese(t *testing.T) {
	for value, want := range map[string]string{
		"rs1": `请在 rs1 上运行 "ls rs1 rs1"`, "各服务器": `请在各服务器上运行 "ls 各服务器 各服务器"`, "rs1（甲）": `请在 rs1（甲）上运行 "ls rs1（甲） rs1（甲）"`,
	} {
		get := func(string) string { return value }
		if got := (Text{What: `请在 $a 上运行 "ls $a $a"`}).tight(get).fill("", get).What; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOneServersRedirectIsAWarning(t *testing.T) {
	for name, row := range map[string]struct {
		status, failing, servers int
		want                     status.Level
	}{
		"one of two redirects": {301, 1, 2, status.Warning},
		"both redirect":        {301, 2, 2, status.Critical},
		"the only one does":    {301, 1, 1, status.Critical},
		"one of two fails":     {404, 1, 2, status.Critical},
	} {
		c := &status.ClientCheck{URL: "http://a/", Servers: row.servers}
		for i := range row.failing {
			server := netip.AddrFrom4([4]byte{192, 0, 2, byte(11 + i)})
			c.Failures = append(c.Failures, status.RequestFailure{Server: server, Progress: checker.Progress{Stage: checker.WrongStatus, Status: row.status}})
		}

		found := OfRequests(c, netip.Addr.String)[0]
		if got := Describe(found.Code, found.Since, found.Values).Level; got != row.want {
			t.Errorf("%s: got %s, want %s", name, got, row.want)
		}
	}
}

func TestWordsForEachProtocol(t *testing.T) {
	type progress = checker.Progress
	refusal := func(code int) progress { return progress{Stage: checker.WrongStatus, Status: code} }
	certificate := func(flaw checker.Flaw) progress { return progress{Stage: checker.BadCertificate, Flaw: flaw} }

	for _, row := range []struct {
		url string
		progress
		level status.Level
		want  string
	}{
		{"mysql://a", refusal(1040), status.Critical, "returns MySQL error 1040 through 192.0.2.100:53: the server has reached max_connections"},
		{"mysql://a", refusal(1130), status.Warning, "create the account drover_check"},
		{"mysql://a", refusal(1129), status.Warning, "flush-hosts"},
		{"mysql://a", progress{Stage: checker.Garbled}, status.Critical, "something that is not MySQL"},
		{"smtp://a", refusal(421), status.Critical, "returns SMTP status 421"},
		{"smtp://a", refusal(554), status.Warning, `run "journalctl -e"`},
		{"smtp://a", progress{Stage: checker.Stalled}, status.Warning, "if the server is just slow"},
		{"dns://a", refusal(2), status.Critical, "returns DNS error SERVFAIL through UDP 192.0.2.100:53"},
		{"dns://a", refusal(5), status.Warning, "answers with DNS error REFUSED"},
		{"dns://a", progress{Stage: checker.NoSYNACK}, status.Warning, "no reply comes back"},
		{"dns://a", progress{Stage: checker.SYNRefused}, status.Warning, `run "ss -uan"`},
		{"dns://a", progress{Stage: checker.WrongSource, ReplyFrom: netip.MustParseAddr("192.0.2.11")}, status.Critical, "returns a reply from 192.0.2.11"},
		{"udp://a:53", progress{Stage: checker.WrongText}, status.Critical, "the wrong reply"},
		{"tls://a", progress{Stage: checker.Garbled, InTLSHandshake: true}, status.Critical, "an error in the TLS handshake"},
		{"tls://a", progress{Stage: checker.Stalled, InTLSHandshake: true}, status.Warning, "the TLS handshake stalls"},
		{"tls://a", progress{Stage: checker.Closed, InTLSHandshake: true}, status.Warning, "closed during the TLS handshake"},
		{"tls://a", certificate(checker.FlawTime), status.Critical, "or the clock of lvs2 is wrong"},
		{"tls://a", certificate(checker.FlawName), status.Critical, "a certificate for another name"},
		{"https://a/", certificate(checker.FlawChain), status.Critical, "set ca in client_check"},
	} {
		c := status.ClientCheck{
			Service:  netip.MustParseAddrPort("192.0.2.100:53"),
			URL:      row.url,
			UDP:      (&checker.Visit{URL: row.url}).Scheme().OverUDP(),
			Failures: []status.RequestFailure{{From: "lvs2", Progress: row.progress}},
		}

		found := OfRequests(&c, nil)[0]
		p := Describe(found.Code, found.Since, found.Values)

		if text := p.What + ": " + p.Why + "; " + p.Advice; p.Level != row.level || !strings.Contains(text, row.want) {
			t.Errorf("got %s %q, want %s %q", p.Level, text, row.level, row.want)
		}
	}
}
