package console

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func answer(pattern, text string) control.Route {
	return control.Route{Pattern: pattern, Handle: func(w http.ResponseWriter, _ *http.Request) error {
		_, err := io.WriteString(w, text)
		return err
	}}
}

func TestLearnsVIPs(t *testing.T) {
	t.Parallel()

	vrrp := answer("GET /v1/vrrp", `[{"addresses":["192.0.2.100"]}]`)
	for want, routes := range map[string][]control.Route{
		"&[192.0.2.100 198.51.100.100]": {vrrp, answer("GET /v1/bgp/routes", `[{"vip":"198.51.100.100"}]`)},
		"&[192.0.2.100]":                {vrrp}, // an older director
	} {
		s := newSite(t, routes...)
		s.learnVIPs(t.Context())
		equal(t, "the VIPs", want, fmt.Sprint(s.vips.Load()))
	}
}

func TestNoAnswerOnAVIP(t *testing.T) {
	t.Parallel()

	for priority, answers := range map[int]bool{100: false, 255: true} {
		s := newStillSite(t, answer("GET /v1/vrrp", fmt.Sprintf(`[{"addresses":["127.0.0.1"],"priority_configured":%d}]`, priority)))
		s.learnVIPs(t.Context())
		s.learnVIPs(t.Context())
		equal(t, fmt.Sprint("answers at priority ", priority), answers, s.shakes(selfSignedFile, 0))
		equal(t, "the log says why, once", !answers, strings.Count(s.text("log"), "--on-vips") == 1)
	}
}

// A connTo is a connection to a local address.
type connTo struct {
	net.Conn
	local netip.Addr
}

func (c connTo) LocalAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.local, 8443))
}

func TestEveryKindOfVIP(t *testing.T) {
	need.Programs(t, "ip")

	rows := []struct {
		name, address, device string
		hasService, isVIP     bool
	}{
		{"a service on the own address", "192.0.2.1/24", "eth0", true, false},
		{"a service on the own IPv6 address", "2001:db8::1/128", "eth0", true, false},
		{"a service on a cloud's own address", "203.0.113.1/32", "eth1", true, false},
		{"a service on localhost", "127.0.0.1/8", "", true, false},
		{"VRRP's address owner", "192.0.2.2/24", "eth0", true, false},
		{"a management address on lo", "192.0.2.3/32", "lo", false, false},
		{"excluded", "192.0.2.101/32", "eth0", false, true},
		{"excluded, IPv6", "2001:db8::101/64", "eth0", false, true},
		{"static", "192.0.2.102/32", "eth0", true, true},
		{"static, IPv6", "2001:db8::102/128", "eth0", true, true},
		{"secondary", "192.0.2.103/24", "eth0", true, true},
		{"a real server's", "192.0.2.104/32", "lo", true, true},
		{"a real server's, on its tunnel", "192.0.2.104/32", "tunnel", true, true},
		{"a database's, with only a route", "2001:db8::105/128", "", true, true},
		{"marked", "192.0.2.106/32", "eth0", false, true},
		{"in a marked network", "198.51.100.7/32", "eth0", false, true},
	}

	var services []string
	for _, row := range rows {
		if row.hasService {
			services = append(services, fmt.Sprintf(`{"vip":%q}`, netip.MustParsePrefix(row.address).Addr()))
		}
	}

	s := newStillSite(t,
		answer("GET /v1/vrrp", `[{"excluded_addresses":["192.0.2.101","2001:db8::101"]},{"addresses":["192.0.2.2"],"priority_configured":255}]`),
		answer("GET /v1/vips", "["+strings.Join(services, ",")+"]"),
		answer("GET /v1/marks", `[{"destination":"192.0.2.106"},{"destination":"198.51.100.0/24"},{"destination":"0.0.0.0/0"},{}]`))

	links.Enter(t)
	links.AddVeth(t, "eth0", "peer")
	links.AddVeth(t, "eth1", "tunnel")
	for _, row := range rows {
		if row.device != "" {
			must.Run(t, "ip", "address", "add", row.address, "dev", row.device)
		}
	}

	s.learnVIPs(t.Context())
	s.learnServiceVIPs(t.Context())
	for _, row := range rows {
		equal(t, row.name, row.isVIP, s.onVIP(connTo{local: netip.MustParsePrefix(row.address).Addr()}))
	}
}

func TestLogExplainsServiceVIPs(t *testing.T) {
	t.Parallel()

	for services, explained := range map[string]bool{`[]`: false, `[{"vip":"192.0.2.100"}]`: true} {
		s := newStillSite(t, answer("GET /v1/vrrp", `[]`), answer("GET /v1/vips", services), answer("GET /v1/marks", `[]`))
		s.learnServiceVIPs(t.Context())
		equal(t, "the log names --on-vips with "+services, explained, strings.Contains(s.text("log"), "--on-vips"))
	}
}

func TestServiceVIPsOnIPVS(t *testing.T) {
	t.Parallel()

	s := newSite(t, answer("GET /v1/vips", `[{"vip":"192.0.2.100"}]`), control.Route{
		Pattern: "GET /v1/marks",
		Handle:  func(http.ResponseWriter, *http.Request) error { return control.Conflict("only BPF can do this") },
	})
	must.Eventually(t, "the VIP is known", func() bool { return s.onVIP(connTo{local: netip.MustParseAddr("192.0.2.100")}) })
}
