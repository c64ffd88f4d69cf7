package checkup

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"
	"go4.org/netipx"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/realserver"
)

func TestDefaultsInForce(t *testing.T) {
	route := func(to string, table, metric int) netlink.Route {
		return netlink.Route{Type: unix.RTN_UNICAST, Dst: netipx.PrefixIPNet(netip.MustParsePrefix(to)), Table: table, Priority: metric}
	}
	var got []int
	for _, r := range defaultsInForce([]netlink.Route{
		route("0.0.0.0/0", 254, 500), route("0.0.0.0/0", 254, 100), route("192.0.2.0/24", 254, 0),
		route("0.0.0.0/0", 7, 1), route("0.0.0.0/1", 7, 600), route("128.0.0.0/1", 7, 600),
	}) {
		got = append(got, r.Priority)
	}

	if want := []int{100, 600, 600}; !slices.Equal(got, want) {
		t.Errorf("got the metrics %v, want %v", got, want)
	}
}

func TestTunnelOfAnotherFamily(t *testing.T) {
	for vip, d := range map[string]device{"192.0.2.100:80": {name: "sit0", kind: "sit"}, "[2001:db8::100]:80": {name: "tunl0", kind: "ipip"}} {
		c := healthy()
		d.up = true
		d.tunnel = true
		c.VIPs = []netip.AddrPort{netip.MustParseAddrPort(vip)}
		c.facts.devices = append(c.facts.devices, d)
		c.tunnel()
		if len(c.report.Findings) != 1 {
			t.Errorf("%s with only %s: got %v, want a missing tunnel", vip, d.name, c.report.Findings)
		}
	}
}

func TestKubernetesHasNoVIPs(t *testing.T) {
	c := healthy()
	c.VIPs = nil
	c.Guess = true
	c.facts.devices = append(c.facts.devices, device{name: "kube-ipvs0", noARP: true, addresses: prefixes("198.51.100.1/32")})
	c.complete()
	if len(c.VIPs) != 1 {
		t.Errorf("guessed %v, want only the address on lo", c.VIPs)
	}
}

func TestTunnelProgram(t *testing.T) {
	const attach = "drover realserver up --keep --vip 192.0.2.100"
	eth0 := []string{"eth0"}
	for _, row := range []struct {
		program realserver.Status
		want    []string
	}{
		{realserver.Status{Tunnel: realserver.XDP}, nil},
		{realserver.Status{Tunnel: realserver.XDP, Detached: eth0}, []string{"tunnel_detached eth0: " + attach}},
		{realserver.Status{Tunnel: realserver.None, Detached: eth0}, []string{"tunnel_detached eth0: " + attach}},
		{realserver.Status{Tunnel: realserver.None, Gone: eth0}, []string{"tunnel_interface_gone eth0: " + attach}},
		{realserver.Status{Tunnel: realserver.None}, []string{"tunnel_missing : " + attach}},
	} {
		c := healthy()
		c.unpacks = true
		c.program = &row.program
		c.attach = attach
		c.tunnel()

		var got []string
		for _, f := range c.report.Findings {
			got = append(got, string(f.Code)+" "+f.Values["interface"]+": "+f.Command)
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%+v: got %q, want %q", row.program, got, row.want)
		}
	}
}
