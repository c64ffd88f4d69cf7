package dns

import (
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
	"github.com/drover-lvs/drover/test/must"
)

// serve starts a name server. answer returns the records for a name, one a line; "refused"; "cut";
// or "broken" for no DNS at all.
func serve(t *testing.T, answer func(network, name string) string) netip.AddrPort {
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		reply := new(dns.Msg).SetReply(question)
		switch text := answer(w.LocalAddr().Network(), question.Question[0].Name); text {
		case "broken":
			_, _ = w.Write([]byte{0})
			return
		case "refused":
			reply.Rcode = dns.RcodeRefused
		case "cut":
			reply.Truncated = true
		default:
			for line := range strings.Lines(text) {
				rr, _ := dns.NewRR(question.Question[0].Name + " " + line)
				reply.Answer = append(reply.Answer, rr)
			}
		}

		_ = w.WriteMsg(reply) // the client reports a missing reply
	})

	for {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		must.NoError(t, err)
		t.Cleanup(func() { tcp.Close() })

		if udp, err := net.ListenPacket("udp", tcp.Addr().String()); err == nil { // else another program has that port
			t.Cleanup(func() { udp.Close() })
			go dns.ActivateAndServe(tcp, nil, handler) //nolint:errcheck // it ends with its socket
			go dns.ActivateAndServe(nil, udp, handler) //nolint:errcheck // the same
			return netip.MustParseAddrPort(tcp.Addr().String())
		}
	}
}

func list(t *testing.T, kind string, server netip.AddrPort) string {
	source := discoverconf.DNSSource{Name: "web.", Types: []string{kind}, Families: []string{"A"}, Servers: []netip.AddrPort{server}, Interval: time.Second}
	l, _, err := registry{source}.list(t.Context())
	if err != nil {
		return "failed"
	}
	return discoverytest.Text(l)
}

func TestUDPAndTCP(t *testing.T) {
	const one, two, three = "A 192.0.2.1", "A 192.0.2.1\nA 192.0.2.2", "A 192.0.2.1\nA 192.0.2.2\nA 192.0.2.3"
	for _, row := range []struct {
		name, udp, tcp string
		want           int // servers
	}{
		{"a silent sample", two, three, 3},
		{"one record needs no TCP", one, three, 1},
		{"TCP fails", two, "broken", 2},
		{"TCP is refused", two, "refused", 2},
		{"truncated", "cut", three, 3},
		{"truncated, and TCP fails", "cut", "broken", 0},
		{"too long for TCP", "cut", "cut", 0},
		{"UDP fails", "broken", two, 2},
	} {
		got := list(t, "A", serve(t, func(network, _ string) string { return map[string]string{"udp": row.udp, "tcp": row.tcp}[network] }))
		if strings.Count(got, "192.0.2.") != row.want || row.want == 0 && got != "failed" {
			t.Errorf("%s: got %q, want %d servers", row.name, got, row.want)
		}
	}
}

func TestTCPFailsOnceInARound(t *testing.T) {
	var tries atomic.Int32
	got := list(t, "SRV", serve(t, func(network, name string) string {
		if network == "tcp" {
			tries.Add(1)
			return "broken"
		}
		return map[string]string{"web.": "SRV 0 0 80 a.\nSRV 0 0 81 a.", "a.": "A 192.0.2.1\nA 192.0.2.2"}[name]
	}))
	if strings.Count(got, "192.0.2.") != 4 || tries.Load() != 1 {
		t.Errorf("got %q after %d tries by TCP, want 4 servers after one", got, tries.Load())
	}
}

func TestTargetWithoutAnswer(t *testing.T) {
	for _, row := range []struct {
		name string
		lame int
		dies bool
		want string
	}{
		{"one is mistyped", 1, false, "192.0.2.1:80; skipped b. A gets no answer in time"},
		{"the server dies", 1, true, "failed"},
		{"too many", maxLame + 1, false, "failed"},
	} {
		var dead atomic.Bool
		got := list(t, "SRV", serve(t, func(_, name string) string {
			if name == "b." || dead.Load() {
				dead.Store(row.dies)
				return "broken"
			}
			return map[string]string{"web.": "SRV 0 0 80 a." + strings.Repeat("\nSRV 0 0 80 b.", row.lame), "a.": "A 192.0.2.1"}[name]
		}))
		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
