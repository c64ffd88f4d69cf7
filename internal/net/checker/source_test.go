package checker

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/net/ipv6"

	"github.com/drover-lvs/drover/test/links"
)

// TestSourceIsNoVIP: the kernel prefers the VIP as a source, and each kind of check sends from the director's own
// address. The server only records the sender and refuses.
func TestSourceIsNoVIP(t *testing.T) {
	links.Enter(t)
	onServer := links.Other(t)
	links.AddVethTo(t, "director", "server", onServer)

	// IPv4 prefers the first address of a network, and IPv6 the last.
	for _, cidr := range []string{"192.0.2.100/24", "192.0.2.1/24", "2001:db8::1/64", "2001:db8::100/64"} {
		links.AddAddress(t, "director", cidr)
	}

	onServer(func() {
		links.AddAddress(t, "server", "192.0.2.200/24")
		links.AddAddress(t, "server", "2001:db8::1:11/64")
	})

	addr := netip.MustParseAddr
	for _, f := range []struct {
		ip, icmp         string
		own, vip, server netip.Addr
	}{
		{"ip4:", "icmp", addr("192.0.2.1"), addr("192.0.2.100"), addr("192.0.2.200")},
		{"ip6:", "ipv6-icmp", addr("2001:db8::1"), addr("2001:db8::100"), addr("2001:db8::1:11")},
	} {
		vips := new(VIPs)
		vips.set(map[netip.Addr]bool{f.vip: true})

		web := &HTTP{URLs: []URL{{Path: "/"}}}
		for _, row := range []struct {
			name, protocol string
			check          Check
			want           netip.Addr
		}{
			{"no VIPs are known", "tcp", Check{Kind: KindHTTP, HTTP: web}, f.vip},
			{"bindto", "tcp", Check{Kind: KindTCP, VIPs: vips, Endpoint: Endpoint{Bind: netip.AddrPortFrom(f.vip, 0)}}, f.vip},
			{"TCP", "tcp", Check{Kind: KindTCP, VIPs: vips}, f.own},
			{"bind_if", "tcp", Check{Kind: KindTCP, VIPs: vips, Endpoint: Endpoint{Interface: "director"}}, f.own},
			{"check_via", "tcp", Check{Kind: KindTCP, VIPs: vips, Endpoint: Endpoint{Via: f.server}}, f.own},
			{"HTTP", "tcp", Check{Kind: KindHTTP, VIPs: vips, HTTP: web}, f.own},
			{"MySQL", "tcp", Check{Kind: KindDialog, VIPs: vips, Dialog: &Dialog{Protocol: "mysql"}}, f.own},
			{"UDP", "udp", Check{Kind: KindUDP, VIPs: vips, UDP: &UDP{}}, f.own},
			{"ping", f.icmp, Check{Kind: KindPing, VIPs: vips}, f.own},
		} {
			var server *net.IPConn
			var err error
			onServer(func() { server, err = net.ListenIP(f.ip+row.protocol, &net.IPAddr{IP: f.server.AsSlice()}) })
			if err != nil {
				t.Fatal(err)
			}

			row.check.Addr = netip.AddrPortFrom(f.server, 80)
			row.check.Timing.Timeout = time.Minute

			result := probeOnce(t, row.check)
			from, err := firstSender(server, row.protocol)
			if err != nil || !from.IP.Equal(row.want.AsSlice()) {
				t.Errorf("%s%s: sent from %v (%v), want %s; result: %s", f.ip, row.name, from, err, row.want, result)
			}

			server.Close()
		}
	}
}

// firstSender returns the source of the first packet that a raw socket has received, apart from neighbour discovery.
func firstSender(conn *net.IPConn, protocol string) (*net.IPAddr, error) {
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		return nil, err
	}

	packet := make([]byte, 1500)
	for {
		_, from, err := conn.ReadFromIP(packet)
		if err != nil || protocol != "ipv6-icmp" || ipv6.ICMPType(packet[0]) == ipv6.ICMPTypeEchoRequest {
			return from, err
		}
	}
}

func TestReplacement(t *testing.T) {
	const vip, otherVIP, server = "192.0.2.100", "192.0.2.101", "198.51.100.11"
	on := func(link int, cidr string) hostAddress { return hostAddress{netip.MustParsePrefix(cidr), link} }
	elsewhere := on(3, "203.0.113.129/25")
	sameLink := on(2, "203.0.113.1/25")
	for _, row := range []struct {
		name      string
		onServers bool
		others    []hostAddress
		want      string
	}{
		{"the server's network first", false, []hostAddress{on(2, "192.0.2.1/24"), on(3, "198.51.100.1/24")}, "198.51.100.1"},
		{"the VIP's network, below a VMAC", false, []hostAddress{sameLink, on(3, "192.0.2.1/24")}, "192.0.2.1"},
		{"NAT keeps the only address of a network", false, []hostAddress{elsewhere, sameLink}, vip},
		{"DR takes one of the same interface", true, []hostAddress{elsewhere, sameLink}, "203.0.113.1"},
		{"DR takes any", true, []hostAddress{elsewhere}, "203.0.113.129"},
		{"no other VIP, and no other family", true, []hostAddress{on(2, otherVIP+"/24"), on(2, "2001:db8::1/64")}, vip},
	} {
		v := VIPs{host: append(row.others, on(2, vip+"/24"))}
		v.set(map[netip.Addr]bool{netip.MustParseAddr(vip): row.onServers, netip.MustParseAddr(otherVIP): false})
		if got := v.replacement(netip.MustParseAddr(vip), netip.MustParseAddr(server)); got.String() != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}
