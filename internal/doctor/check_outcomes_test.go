package doctor

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A pattern returns the exchange of the nth connection, which goes to server n%3, and its client's last byte.
type pattern func(n int) (exchange, byte)

func always(s exchange) pattern { return func(int) (exchange, byte) { return s, 10 } }

// every returns a pattern in which one connection of k has the exchange, and the others are served.
func every(k int, s exchange) pattern {
	return func(n int) (exchange, byte) {
		if n%k == 1 {
			return s, 10
		}
		return isServed, 10
	}
}

// newClients returns a pattern in which each connection that is not served comes from a new client.
func newClients(p pattern) pattern {
	return func(n int) (exchange, byte) {
		s, client := p(n)
		if c, _ := s(time.Time{}); c.Acked < 2 {
			client = byte(20 + n%200)
		}
		return s, client
	}
}

// twoClients returns a pattern whose connections come from two clients in turn.
func twoClients(p pattern) pattern {
	return func(n int) (exchange, byte) {
		s, _ := p(n)
		return s, byte(10 + n/6%2)
	}
}

// sampling returns a second's traffic: perSecond sampled connections.
func sampling(perSecond int, p pattern) func(*site) {
	return func(s *site) {
		for range perSecond {
			n := len(s.samples)
			exchange, client := p(n)
			c := sampleOf(exchange, netip.AddrFrom4([4]byte{203, 0, 113, client}), time.Now())
			d := s.Services[0].Destinations[n%3]
			c.Destination = d.Addr
			c.Forwarding = d.Forwarding
			s.samples = append(s.samples, c)
			s.Services[0].Stats.InPkts++
		}

		s.Samples = func() ([]lvs.Sample, error) { return s.samples, nil }
	}
}

// outline returns the problems of one more poll, as "level code machine".
func outline(t *testing.T, w *Watch) string {
	t.Helper()

	result, err := w.Poll(t.Context(), false)
	if err != nil || result.Blind != nil {
		t.Fatal(err, result.Blind)
	}

	var lines []string
	for _, p := range result.Problems {
		lines = append(lines, fmt.Sprint(p.Level, " ", p.Code, " ", p.Machine, " ", p.Values["servers"]))
	}

	return strings.TrimSpace(strings.Join(lines, "\n"))
}

const (
	allThree  = "192.0.2.13 192.0.2.13, 192.0.2.12, 192.0.2.11"
	sharedWay = "director1 192.0.2.13, 192.0.2.12, 192.0.2.11"
)

func TestSampledOutcomes(t *testing.T) {
	proxied := func(s *site) { s.Services[0].Flags |= lvs.ProxyProtocol }
	oneWay := leavesAfter(time.Minute, sides(request(0, fin, opening("<13>")), unseen))
	status500 := sides(request(0), answer("500"))
	status503 := sides(request(0), answer("503"))
	status400 := sides(request(0), answer("400"))
	isGreeted := sides(lvs.Side{SYNs: 1, ACK: true, Acked: 80, Greeted: true}, unseen)
	isBlocked := sides(lvs.Side{SYNs: 1, ACK: true, Acked: 300, Greeted: true}, answer("", opening(mysqlError)))
	isBanned := sides(mute, answer("", opening("550 Administ")))
	afterALogin := func(e exchange) pattern {
		return func(n int) (exchange, byte) {
			if n == 0 {
				return logsIn, 20
			}
			return twoClients(always(e))(n)
		}
	}
	ungreeted := leavesAfter(time.Second, sides(lvs.Side{SYNs: 1, ACK: true, FIN: true}, unseen))

	late := edited(isServed, func(c *lvs.Side, _ time.Time) { c.Waited = answerTime })
	status404 := sides(request(0), answer("404"))
	isMute := sides(lvs.Side{SYNs: 1, ACK: true}, unseen)
	twoScrapers := func(n int) (exchange, byte) {
		if n%4 == 0 {
			return isServed, 12
		}
		return twoClients(every(2, status503))(n)
	}
	oneClient := func(n int) (exchange, byte) { return []exchange{isServed, isStuck}[n%2], byte(10 + n%2) }
	for _, row := range []struct {
		name          string
		before, after pattern // for 5 and 12 seconds
		perSecond     int
		setUp         func(*site)
		want          string
	}{
		{"all are served", always(isServed), always(isServed), 6, idle, ""},
		{"one server closes", always(isServed), every(3, isClosed), 6, idle, "critical clients_closed 192.0.2.12 192.0.2.12"},
		{"one server rejects", always(isServed), every(3, isRejected), 6, idle, "critical clients_stuck 192.0.2.12 192.0.2.12"},
		{"one server hangs", always(isServed), every(3, isWaiting), 6, idle, "warning clients_stalled 192.0.2.12 192.0.2.12"},
		{"all refuse", always(isServed), always(isRefused), 6, idle, "critical clients_refused " + allThree},
		{"the third server shows nothing yet", always(isServed), func(n int) (exchange, byte) { return []exchange{isRefused, isRefused, isForged}[n%3], 10 }, 6, idle, "critical clients_refused 192.0.2.12 192.0.2.12, 192.0.2.11"},
		{"a quarter give up", always(isServed), every(4, givesUp), 6, idle, "critical clients_stalled " + allThree},
		{"a tenth give up", always(isServed), every(10, givesUp), 10, idle, ""},
		{"long polls", always(isServed), every(2, isWaiting), 12, idle, ""},
		{"errors", always(isServed), every(2, status500), 6, idle, "critical server_errors " + allThree},
		{"a scraper at a rate limit", always(isServed), every(2, status503), 6, idle, "notice server_errors " + allThree},
		{"two scrapers among clients", always(isServed), twoScrapers, 6, idle, "notice server_errors " + allThree},
		{"two proxies in front", twoClients(always(isServed)), twoClients(every(2, status503)), 6, idle, "critical server_errors " + allThree},
		{"many at a rate limit", always(isServed), newClients(every(2, status503)), 6, idle, "critical server_errors " + allThree},
		{"nothing but 503", always(isServed), always(status503), 6, idle, "critical server_errors " + allThree},
		{"bad requests", always(isServed), always(status400), 6, idle, ""},
		{"one stranger", always(isClosed), always(isClosed), 6, idle, "notice clients_closed " + allThree},
		{"one stranger among clients", always(isServed), func(n int) (exchange, byte) { return []exchange{isServed, givesUp}[n%2], byte(10 + n%2) }, 6, idle, ""},
		{"a known client sends junk", always(isServed), always(leavesAfter(time.Second, sides(request(0, fin, opening("junk")), unseen))), 6, idle, ""},
		{"or too little to tell", always(isServed), always(leavesAfter(time.Second, sides(lvs.Side{SYNs: 1, ACK: true, FIN: true, Bytes: 4}, unseen))), 6, idle, ""},
		{"MySQL turns all away", always(isGreeted), always(sides(mute, answer("", opening(mysqlError)))), 6, idle, "critical clients_turned_away " + allThree},
		{"MySQL blocks its clients", afterALogin(logsIn), twoClients(always(isBlocked)), 6, idle, "critical clients_turned_away " + allThree},
		{"MySQL blocks two scanners", afterALogin(isGreeted), twoClients(always(isBlocked)), 6, idle, "notice clients_turned_away " + allThree},
		{"or two that send junk", afterALogin(sides(request(80, greeted, opening("SSH-2.0")), unseen)), twoClients(always(isBlocked)), 6, idle, "notice clients_turned_away " + allThree},
		{"a mail server bans its clients", twoClients(always(isGreeted)), twoClients(always(isBanned)), 6, idle, "warning clients_turned_away " + allThree},
		{"it bans senders of spam", always(isGreeted), newClients(always(isBanned)), 6, idle, ""},
		{"logins get lost", afterALogin(logsIn), twoClients(always(lasts(0, isGreeted))), 6, idle, "warning clients_stalled " + allThree},
		{"scanners wait after the greeting", afterALogin(isGreeted), twoClients(always(lasts(0, isGreeted))), 6, idle, ""},
		{"one server speaks no TLS", always(pageOverTLS), every(3, sides(request(0, opening(hello)), answer("400"))), 6, idle, "critical clients_turned_away 192.0.2.12 192.0.2.12"},
		{"one server has a wrong certificate", always(pageOverTLS), every(3, refusesCertificate), 6, idle, "critical tls_handshakes_fail 192.0.2.12 192.0.2.12"},
		{"three scanners, and nobody else", always(pageOverTLS), func(n int) (exchange, byte) { return refusesCertificate, byte(20 + n/3%3) }, 6, idle, "notice tls_handshakes_fail " + allThree},
		{"TLS is junk for HTTP", always(isServed), twoClients(always(refusesCertificate)), 6, idle, ""},
		{"scanners try old TLS", always(pageOverTLS), func(n int) (exchange, byte) {
			return []exchange{isServed, refusesCertificate}[n%2], byte(10 + n%2*(1+n%50))
		}, 6, idle, ""},
		{"a known client tries old TLS", twoClients(always(pageOverTLS)), func(n int) (exchange, byte) { return []exchange{isServed, refusesCertificate}[n%2], byte(10 + n%2) }, 6, idle, ""},
		{"PROXY, 400", twoClients(always(status400)), twoClients(always(status400)), 6, proxied, "warning proxy_protocol_rejected " + allThree},
		{"PROXY, closed", twoClients(always(isClosed)), twoClients(always(isClosed)), 6, proxied, "warning proxy_protocol_rejected " + allThree},
		{"large packets", always(isServed), always(sides(request(0, repeats(3, 1448)), unseen)), 6, idle, "critical large_packets_lost " + sharedWay},
		{"large packets at one server", always(isServed), every(3, sides(request(0, repeats(3, 1448)), unseen)), 6, idle, "critical large_packets_lost 192.0.2.12 192.0.2.12"},
		{"losses", always(isServed), every(4, isLossy), 6, idle, "warning packets_lost " + sharedWay},
		{"a few clients have losses", always(isServed), every(10, isLossy), 10, idle, ""},
		{"nobody asks anything", always(isServed), always(isMute), 6, idle, ""},
		{"NAT servers reset them", always(isServed), always(sides(lvs.Side{SYNs: 1, ACK: true}, lvs.Side{SYNs: 1, RST: true})), 6, idle, "critical clients_closed " + allThree},
		{"spare connections", always(isServed), every(2, isMute), 6, idle, ""},
		{"a pool's idle connections", always(sides(request(300, opening("*1\r\n")), unseen)), always(isMute), 6, idle, ""},
		{"new clients say nothing", always(isServed), newClients(always(isMute)), 6, idle, ""},
		{"one server has no files", twoClients(always(isServed)), twoClients(every(3, status404)), 6, idle, "warning server_errors 192.0.2.12 192.0.2.12"},
		{"dead links", twoClients(always(isServed)), twoClients(every(2, status404)), 6, idle, ""},
		{"one client guesses", always(isServed), always(status404), 6, idle, ""},
		{"new clients guess", always(isServed), newClients(always(status404)), 6, idle, ""},
		{"TLS from the start", always(isForged), twoClients(always(sides(request(1, fin, opening(hello)), unseen))), 6, idle, "warning clients_closed " + allThree},
		{"lost replies", always(isServed), always(sides(lvs.Side{SYNs: 2}, accepted)), 6, withRouter, "critical replies_lost 192.0.2.254 192.0.2.13, 192.0.2.12, 192.0.2.11"},
		{"one client", func(n int) (exchange, byte) { return isServed, byte(10 + n%2) }, oneClient, 6, idle, "warning client_fails 203.0.113.11 192.0.2.13, 192.0.2.12, 192.0.2.11"},
		{"many new clients fail", always(isServed), newClients(every(2, givesUp)), 6, idle, "critical clients_stalled " + allThree},
		{"scanners are turned away", always(isServed), newClients(every(2, isClosed)), 6, idle, ""},
		{"all new clients are turned away", always(isServed), newClients(always(isClosed)), 6, idle, "warning clients_closed " + allThree},
		{"greetings stop", always(isGreeted), always(ungreeted), 6, idle, "critical clients_stalled " + allThree},
		{"browsers connect in advance", always(isServed), always(lasts(time.Second, sides(lvs.Side{SYNs: 1, ACK: true, FIN: true, Acked: 1}, unseen))), 6, idle, ""},
		{"requests are lost on their way", always(isServed), always(losesRequest), 6, idle, "critical clients_stalled " + allThree},
		{"those of new clients too", always(isServed), newClients(always(losesRequest)), 6, idle, "critical clients_stalled " + allThree},
		{"nothing but long polls", always(isWaiting), twoClients(always(isWaiting)), 6, idle, ""},
		{"visitors leave their long polls", always(late), every(2, givesUp), 12, idle, ""},
		{"a firewall resets the answers", always(isServed), every(2, sides(request(0, rst), unseen)), 6, idle, "critical clients_stalled " + allThree},
		{"a monitor does not wait", always(isServed), newClients(always(sides(request(0, rst), unseen))), 6, idle, ""},
		{"a client of another protocol does not", always(isServed), always(sides(request(0, rst, opening("PING")), unseen)), 6, idle, ""},
		{"known long polls", always(late), always(isWaiting), 6, idle, ""},
		{"many new clients hang", always(isServed), newClients(every(2, isStuck)), 6, idle, "warning clients_stuck " + allThree},
		{"a few new clients fail", always(isServed), newClients(every(2, givesUp)), 1, idle, ""},
		{"only a few new clients", always(isForged), newClients(func(n int) (exchange, byte) { return []exchange{isForged, isClosed}[n%2], 0 }), 1, idle, "warning clients_closed " + allThree},
		{"a one-way protocol", always(oneWay), always(oneWay), 6, idle, ""},
		{"a flood", always(isServed), always(isForged), 30, idle, ""},
		{"a flood with options", always(isServed), newClients(every(2, isRejected)), 30, idle, ""},
		{"a flood that NAT servers answer", always(isForged), newClients(always(sides(lvs.Side{SYNs: 1}, accepted))), 30, idle, ""},
		{"a scan of all ports", always(isForged), newClients(always(isRefused)), 6, func(s *site) { s.Services[0].Addr = netip.AddrPortFrom(vip.Addr(), 0) }, ""},
		{"requests of client_check", always(isServed), always(isClosed), 6, func(s *site) {
			s.SetMachines(&status.Snapshot{Machines: []status.Machine{{Addresses: []netip.Addr{farAway}}}, ClientChecks: make([]status.ClientCheck, 1)})
		}, ""},
		{"an agent as a client", always(isServed), always(isClosed), 6, func(s *site) {
			s.SetMachines(&status.Snapshot{Machines: []status.Machine{{Addresses: []netip.Addr{farAway}}}})
		}, "critical clients_closed " + allThree},
		{"a server on this host", always(isServed), every(3, isClosed), 6, func(s *site) {
			s.host.Addresses = append(s.host.Addresses, Address{netip.PrefixFrom(s.machines[1].addr, 24), "eth0"})
		}, "critical clients_closed 192.0.2.12 192.0.2.12"},
		{"a drained server", always(isServed), every(3, isClosed), 6, func(s *site) { s.Services[0].Destinations[1].Weight = 0 }, ""},
		{"standby", always(isServed), always(isClosed), 6, func(s *site) { dropVIP(s); s.Standby = []netip.Addr{vip.Addr()} }, ""},
		{"a check fails too", always(isServed), every(3, isClosed), 6, func(s *site) {
			failing := status.ServerStatus{Address: s.Services[0].Destinations[1].Addr, Forwarding: "Route", Alive: true, Checks: []status.CheckStatus{{Failures: 1}}}
			s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{failing}}}
		}, ""},
		{"a probe explains it", always(isForged), every(3, isStuck), 6, func(s *site) { s.machines[1].lacksVIP = true }, "critical server_lacks_vip 192.0.2.12"},
		{"a firewall for the director alone", always(isServed), always(isServed), 6, func(s *site) { s.machines[1].ignoresDirector = true }, ""},
		{"a failed probe without clients", always(isForged), always(isForged), 1, func(s *site) { s.machines[1].lacksVIP = true }, "warning server_lacks_vip 192.0.2.12"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := dr()
				row.setUp(s)
				w := s.watch()
				run(t, w, s, sampling(row.perSecond, row.before), 5*time.Second, false)
				run(t, w, s, sampling(row.perSecond, row.after), 12*time.Second, false)
				if diff := cmp.Diff(row.want, outline(t, w)); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestOutcomesBeginAndEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		for _, step := range []struct {
			name    string
			pattern pattern
			seconds time.Duration
			want    []string
		}{
			{"served", always(isServed), 3, nil},
			{"a burst", always(isClosed), 3, nil},
			{"it goes on", always(isClosed), 2, []string{"clients_closed"}},
			{"repaired", always(isServed), 2, nil},
			{"much later", always(isServed), 15, nil},
			{"some fail", every(2, isClosed), 8, []string{"clients_closed"}},
			{"a stall may yet show", always(isServed), 4, []string{"clients_closed"}},
			{"none has", always(isServed), 6, nil},
		} {
			if _, last := run(t, w, s, sampling(6, step.pattern), step.seconds*time.Second, false); !cmp.Equal(step.want, last) {
				t.Errorf("%s: got %q, want %q", step.name, last, step.want)
			}
		}
	})
}

// TestFirewallAddedForTheDirector: probes that used to pass fail, and new clients are served.
func TestFirewallAddedForTheDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		run(t, w, s, sampling(3, always(isServed)), 5*time.Second, false)
		s.machines[1].ignoresDirector = true

		during, _ := run(t, w, s, sampling(3, always(isServed)), 40*time.Second, false)
		if after, _ := run(t, w, s, idle, 40*time.Second, false); len(during)+len(after) > 0 {
			t.Errorf("reported %q, and after the traffic %q", during, after)
		}
	})
}

func TestChangeBeforeAFault(t *testing.T) {
	for _, row := range []struct {
		name  string
		edit  func(*site)
		delay time.Duration
		want  string
	}{
		{"no change", func(*site) {}, 0, ""},
		{"a weight", func(s *site) { s.Services[0].Destinations[1].Weight++ }, 0, ""},
		{"PROXY", func(s *site) { s.Services[0].Flags |= lvs.ProxyProtocol }, 0, "no proxy_protocol became proxy_protocol"},
		{"long ago", func(s *site) { s.Services[0].Flags |= lvs.ProxyProtocol }, changeTime, ""},
		{"method", func(s *site) { s.Services[0].Destinations[1].Forwarding = lvs.Tunnel }, 0, "lb_kind DR became lb_kind TUN"},
		{"MTU", func(s *site) { s.host.links["eth0"] = link{s.host.links["eth0"].Link, 1400, true} }, 0, "mtu 1500 became mtu 1400"},
		{"threshold", func(s *site) { s.Services[0].Destinations[1].Upper = 5 }, 0, "uthreshold 0 became uthreshold 5"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			w := s.watch()
			run(t, w, s, sampling(3, always(isServed)), 3*time.Second, false)
			row.edit(s)
			run(t, w, s, sampling(3, always(isServed)), row.delay, false)
			run(t, w, s, sampling(3, always(isClosed)), 8*time.Second, false)

			result, _ := w.Poll(t.Context(), false)
			var got string
			for _, p := range result.Problems[1:] {
				got += p.Evidence
			}

			if got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		})
	}
}

func TestLostRouteIsCriticalOnlyWhileClientsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		run(t, w, s, sampling(3, always(isServed)), 5*time.Second, false)
		s.host.routes[s.machines[1].addr] = route{device: "eth0", gateway: gateway}

		takenOut := func(s *site) {
			down := status.ServerStatus{Address: s.Services[0].Destinations[1].Addr, Forwarding: "Route"}
			s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{down}}}
			s.Services[0].Destinations[1].Weight = 0
		}

		for _, step := range []struct {
			traffic func(*site)
			want    string
		}{{sampling(3, every(3, isStuck)), "critical"}, {sampling(3, always(isServed)), "warning"}, {takenOut, "warning"}} {
			run(t, w, s, step.traffic, 5*time.Second, false)
			if got := outline(t, w); got != step.want+" direct_route_lost director1" {
				t.Errorf("got %q, want a %s", got, step.want)
			}
		}
	})
}

func TestOneStuckClientIsAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		run(t, w, s, from(farAway), 5*time.Second, false)
		s.machines[1].off = true

		for _, want := range []string{"warning", "warning", "critical"} {
			from(farAway)(s)
			run(t, w, s, idle, 7*time.Second, false)
			if outline(t, w) != want+" server_unreachable 192.0.2.12" {
				t.Errorf("got %q, want a %s", outline(t, w), want)
			}
		}
	})
}
