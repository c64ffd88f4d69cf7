package request

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var addr, prefix = netip.MustParseAddr, netip.MustParsePrefix

func TestWayTo(t *testing.T) {
	lan := route{to: prefix("192.0.2.0/24"), link: 2}
	gateway := route{prefix("0.0.0.0/0"), 2, addr("192.0.2.254")}
	own := []address{{prefix("192.0.2.9/24"), 3}, {prefix("203.0.113.9/32"), 2}, {prefix("192.0.2.11/24"), 2}}
	copies := []route{{to: prefix("192.0.2.100/32"), link: 4}, {to: prefix("192.0.2.0/25"), link: loopback}, gateway, lan}
	for name, row := range map[string]struct {
		host
		straight, routed string
	}{
		"a neighbour":      {host{false, []route{gateway, lan}, own}, "192.0.2.11 192.0.2.100 true", "192.0.2.11 192.0.2.254 false"},
		"a real server":    {host{true, copies, own}, "192.0.2.11 192.0.2.100 false", "192.0.2.11 192.0.2.254 false"},
		"far away":         {host{false, []route{gateway, {gateway.to, 2, addr("192.0.2.253")}}, own[:2]}, "the VIP is not on its network", "203.0.113.9 192.0.2.254 true"},
		"no gateway":       {host{false, []route{lan}, own}, "192.0.2.11 192.0.2.100 true", "it has no gateway"},
		"no route":         {host{false, []route{{to: prefix("198.51.100.0/24"), link: 2}}, own}, "it has no route", "it has no route"},
		"the VIP's holder": {host{true, []route{gateway, lan}, []address{{prefix("192.0.2.100/24"), 2}}}, "it holds the VIP", "it has no address"},
	} {
		for byRouter, want := range map[bool]string{false: row.straight, true: row.routed} {
			w, err := row.wayTo(addr("192.0.2.100"), byRouter)
			got := fmt.Sprint(w.source, w.nextHop, w.plain)
			if err != nil {
				got = err.Error()
			}
			if !strings.HasPrefix(got, want) {
				t.Errorf("%s, by router %v: got %q, want %q", name, byRouter, got, want)
			}
		}
	}
}

func TestUnopened(t *testing.T) {
	for err, want := range map[error]checker.Stage{
		probe.ErrLooped: checker.Looped, syscall.ECONNREFUSED: checker.SYNRefused, syscall.ECONNRESET: checker.Closed,
		os.ErrDeadlineExceeded: checker.NoSYNACK, syscall.EHOSTUNREACH: checker.NoSYNACK, syscall.EMFILE: checker.NotSent,
	} {
		if got := unopened(netip.AddrPort{}, err).Stage; got != want {
			t.Errorf("%v: got %s, want %s", err, got, want)
		}
	}
}

// TestSend asks a neighbour that is both the router and the VIP's owner, before and after this host gets the VIP too.
func TestSend(t *testing.T) {
	links.Enter(t)
	there := links.Other(t)
	links.AddVethTo(t, "near", "far", there)
	links.AddAddress(t, "near", "192.0.2.11/24")
	links.AddRoute(t, "0.0.0.0/0", "192.0.2.254")

	server := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Minute}
	defer server.Close()

	there(func() {
		links.AddAddress(t, "far", "192.0.2.254/24")
		links.AddAddress(t, "far", "192.0.2.100/24")
		listener := must.Get(net.Listen("tcp", ":80"))
		go func() { _ = server.Serve(listener) }()
	})

	for range 2 {
		for byRouter, router := range map[bool]netip.Addr{false: {}, true: addr("192.0.2.254")} {
			for port, want := range map[uint16]checker.Stage{80: checker.WrongStatus, 81: checker.SYNRefused} {
				q := &Request{Visit: checker.Visit{URL: "http://a/", Timeout: 30 * time.Second}, To: netip.AddrPortFrom(addr("192.0.2.100"), port), ByRouter: byRouter}
				r := Send(t.Context(), q)
				if r.Stage != want || r.Router != router || r.From.Addr() != addr("192.0.2.11") || r.From.Port() == 0 || r.AtHome {
					t.Errorf("%+v: got %+v", q, r)
				}
			}
		}

		must.Run(t, "ip", "address", "replace", "192.0.2.100/32", "dev", "lo")
	}
}

func TestHandler(t *testing.T) {
	admit := func(q *Request) error {
		if q.To.Addr() != addr("192.0.2.100") {
			return errors.New("no VIP")
		}
		return nil
	}

	serve := handler(admit, func(context.Context, *Request) Result { return Result{Reason: "sent"} })
	for body, want := range map[string]string{
		`{"url":"http://a/","timeout_ns":1,"to":"192.0.2.100:80","later":1}`:  "sent",
		`{"url":"http://a/","timeout_ns":1,"to":"192.0.2.7:80"}`:              "no VIP",
		`{"url":"http://a/\r\nX","timeout_ns":1,"to":"192.0.2.100:80"}`:       "expected a URL",
		`{"url":"http://a/","timeout_ns":1,"to":"192.0.2.100:80","udp":true}`: "the URL does not fit",
		`{"url":"udp://a:7","timeout_ns":1,"to":"192.0.2.100:7"}`:             "the URL does not fit",
		`{"url":"dns://a","timeout_ns":1,"to":"192.0.2.100:53","udp":true}`:   "sent",
		`{`: "unexpected EOF",
	} {
		for range mostAtOnce + 1 {
			w := httptest.NewRecorder()
			got := Result{}
			serve(w, httptest.NewRequest(http.MethodPost, Path, strings.NewReader(body)))
			must.NoError(t, json.Unmarshal(w.Body.Bytes(), &got))
			if !strings.HasPrefix(got.Reason, want) {
				t.Fatalf("%s: got %+v, want %q", body, got, want)
			}
		}
	}
}

// TestSendUDP asks a neighbour that is both the router and the VIP's owner, before and after this host gets the VIP too.
func TestSendUDP(t *testing.T) {
	for _, site := range []struct{ own, router, vip, mask, all string }{
		{"192.0.2.11", "192.0.2.254", "192.0.2.100", "/24", "0.0.0.0/0"},
		{"2001:db8::11", "2001:db8::fe", "2001:db8::100", "/64", "::/0"},
	} {
		t.Run(site.vip, func(t *testing.T) {
			links.Enter(t)
			there := links.Other(t)
			links.AddVethTo(t, "near", "far", there)
			links.AddAddress(t, "near", site.own+site.mask)
			links.AddRoute(t, site.all, site.router)
			must.Run(t, "ip", "link", "set", "near", "address", "02:00:00:00:00:01")

			const right, wrongSource, closed = 7, 8, 9
			there(func() {
				links.AddAddress(t, "far", site.router+site.mask)
				links.AddAddress(t, "far", site.vip+site.mask)
				must.Run(t, "ip", "neighbour", "replace", site.own, "dev", "far", "lladdr", "02:00:00:00:00:01")

				listen := func(address string, port uint16) net.PacketConn {
					socket := must.Get(net.ListenPacket("udp", netip.AddrPortFrom(addr(address), port).String()))
					t.Cleanup(func() { socket.Close() })
					return socket
				}

				socket := listen(site.vip, right)
				go echo(socket, socket)
				go echo(listen(site.vip, wrongSource), listen(site.router, wrongSource))
			})

			expect := func(port uint16, byRouter bool, want checker.Progress) {
				t.Helper()

				q := &Request{
					Visit: checker.Visit{URL: "udp://a:7", Timeout: 30 * time.Second, Datagram: &checker.UDP{Payload: []byte("hi")}},
					To:    netip.AddrPortFrom(addr(site.vip), port), UDP: true, ByRouter: byRouter,
				}
				if r := Send(t.Context(), q); r.Progress != want || r.From.Addr() != addr(site.own) || r.From.Port() == 0 {
					t.Errorf("%+v: got %+v, want %+v", q, r, want)
				}
			}

			expect(closed, false, checker.Progress{Stage: checker.SYNRefused})
			for range 2 {
				for _, byRouter := range []bool{false, true} {
					expect(right, byRouter, checker.Progress{Stage: checker.Passed, Bytes: 2})
					expect(wrongSource, byRouter, checker.Progress{Stage: checker.WrongSource, Bytes: 2, ReplyFrom: addr(site.router)})
				}

				must.Run(t, "ip", "address", "replace", site.vip, "dev", "lo")

				// A kernel worker adds an IPv6 address's local route later. Until then, the address is unreachable.
				must.Eventually(t, "the host has the VIP", func() bool { return must.Get(readHost(addr(site.vip))).hasVIP })
			}
		})
	}
}

// echo sends each datagram that arrives at one socket back from another.
func echo(in, out net.PacketConn) {
	buffer := make([]byte, 100)
	for {
		n, client, err := in.ReadFrom(buffer)
		if err != nil {
			return
		}
		_, _ = out.WriteTo(buffer[:n], client)
	}
}

func TestOldSendersGetOnlyWhatTheyKnow(t *testing.T) {
	for _, row := range []struct {
		checker.Visit
		want string
	}{
		{checker.Visit{URL: "http://a/"}, Path},
		{checker.Visit{URL: "https://a/"}, Path},
		{checker.Visit{URL: "https://a/", Verify: true}, Path2},
		{checker.Visit{URL: "mysql://a"}, Path2},
	} {
		if got := (&Request{Visit: row.Visit}).Path(); got != row.want {
			t.Errorf("%+v goes to %s, want %s", row.Visit, got, row.want)
		}
	}
}
