package failover

import (
	"slices"
	"testing"
)

const (
	firstVIP  = "192.0.2.101/32 on eth0"
	secondVIP = "192.0.2.102/32 on eth0"
)

// TestHostKeepsItsRoutes: routes and rules of the host's own stay, also those that differ from ours
// only in the protocol.
func TestHostKeepsItsRoutes(t *testing.T) {
	withHost(t, func(h *testHost) {
		h.sh("ip route add default via 192.0.2.11; ip route add 198.51.100.0/24 via 192.0.2.11; ip rule add priority 7 table 7; ip route add default via 2001:db8::11")
		own := []string{"default via 192.0.2.11 dev eth0", "198.51.100.0/24 via 192.0.2.11 dev eth0", "7: from all lookup 7"}
		own6 := "default via 2001:db8::11 dev eth0 metric 1024"
		file := vrrpInstance("1", "virtual_routes {;default via 192.0.2.12 dev eth0;198.51.100.0/24 via 192.0.2.11 dev eth0;default via 2001:db8::11 dev eth0;};"+
			"virtual_rules {;table 7 priority 7;}")
		h.load(file, "VI_1")
		h.start()
		h.await("MASTER", hostState, slices.Concat(own, []string{
			own6, firstVIP, "default via 192.0.2.12 dev eth0 proto 68", "198.51.100.0/24 via 192.0.2.11 dev eth0 proto 68", "7: from all lookup 7 proto 68",
		})...)
		h.await("the route in use", "ip route show default | head -1 | cut -d' ' -f3", "192.0.2.12")
		h.stop()
		h.await("stopped", hostState, append(own, own6)...)
	})
}

// TestReloadOfResources: after each file the host has exactly what that names.
func TestReloadOfResources(t *testing.T) {
	withHost(t, func(h *testHost) {
		h.start()
		h.load(vrrpInstance("1", "virtual_routes {;198.51.100.0/24 via 192.0.2.11 dev eth0;2001:db8:1::/64 dev eth0 mtu 1400;}"), "VI_1")
		h.await("at first", hostState, firstVIP, "198.51.100.0/24 via 192.0.2.11 dev eth0 proto 68", "2001:db8:1::/64 dev eth0 proto 68 metric 1024 mtu 1400")
		h.load("static_ipaddress {;203.0.113.2/24 dev eth1;};static_routes {;blackhole 198.51.100.0/25 protocol 99;};static_rules {;inet6 ip_proto 17 table 9;};"+
			vrrpInstance("1", "virtual_routes {;198.51.100.0/24 via 192.0.2.12 dev eth0;2001:db8:1::/64 dev eth0 mtu 1300;};virtual_rules {;from 192.0.2.101 table 7;to 192.0.2.9 table 8;}"), "VI_1")
		h.await("changed and added", hostState, firstVIP, "203.0.113.2/24 on eth1", "6 198.51.100.0/25 proto 99", "16384: from all ipproto ipproto-17 lookup 9 proto 68",
			"198.51.100.0/24 via 192.0.2.12 dev eth0 proto 68", "2001:db8:1::/64 dev eth0 proto 68 metric 1024 mtu 1300",
			"16384: from 192.0.2.101 lookup 7 proto 68", "16383: from all to 192.0.2.9 lookup 8 proto 68")
		h.load(vrrpInstance("1", "use_vmac;virtual_rules {;to 192.0.2.9 table 8;}"), "VI_1")
		h.await("removed, and moved to a VMAC", hostState, "192.0.2.101/32 on vrrp.1", "16384: from all to 192.0.2.9 lookup 8 proto 68")
		h.load(vrrpInstance("2", ""), "VI_2")
		h.await("another instance", hostState+"; ip -o link show type macvlan", secondVIP)
		h.awaitProblems("at the end")
	})
}

// TestSharedResources: what two instances name stays until both have given up.
func TestSharedResources(t *testing.T) {
	withHost(t, func(h *testHost) {
		const shared = "virtual_ipaddress_excluded {;192.0.2.200;};virtual_routes {;default via 192.0.2.11 dev eth0 no_track;};virtual_rules {;table 7 priority 7 no_track;}"
		all := []string{firstVIP, "192.0.2.200/32 on eth0", "default via 192.0.2.11 dev eth0 proto 68", "7: from all lookup 7 proto 68"}
		h.load(vrrpInstance("1", shared)+vrrpInstance("2", shared+";virtual_rules {;table 8 priority 8;}"), "VI_1", "VI_2")
		h.start()
		h.await("both", hostState, append(slices.Clone(all), secondVIP, "8: from all lookup 8 proto 68")...)
		h.SetOwned(map[string]bool{"VI_2": false})
		h.await("one", hostState, all...)
		h.SetOwned(map[string]bool{"VI_1": false})
		h.await("none", hostState)
	})
}

// TestUntrackedIPv6: an IPv6 VIP with no_track survives while its interface is down, as an IPv4 one does.
func TestUntrackedIPv6(t *testing.T) {
	withHost(t, func(h *testHost) {
		const vips = "ip -o address show to 2001:db8:1::200 | awk '{print $2}'"
		h.load(vrrpInstance("1", "virtual_ipaddress_excluded {;2001:db8:1::200 dev eth1 no_track;}"), "VI_1")
		h.start()
		h.await("at first", vips, "eth1")
		h.sh("ip link set eth1 down")
		h.await("while it is down", vips, "eth1")
	})
}

// TestRestoredResources: what is deleted comes back, except with no_track.
func TestRestoredResources(t *testing.T) {
	withHost(t, func(h *testHost) {
		tracked := []string{firstVIP, "198.51.100.0/25 via 192.0.2.11 dev eth0 proto 68", "7: from all lookup 7 proto 68", "198.51.100.7 dev eth1 proto 68 scope 253"}
		all := append(slices.Clone(tracked), "192.0.2.200/32 on eth0", "198.51.100.128/25 via 192.0.2.11 dev eth0 proto 68", "8: from all lookup 8 proto 68")
		file := "static_routes {;198.51.100.7 dev eth1;};" + vrrpInstance("1", "virtual_ipaddress_excluded {;192.0.2.200 no_track;};"+
			"virtual_routes {;198.51.100.0/25 via 192.0.2.11 dev eth0;198.51.100.128/25 via 192.0.2.11 dev eth0 no_track;};"+
			"virtual_rules {;table 7 priority 7;table 8 priority 8 no_track;}")
		h.load(file, "VI_1")
		h.start()
		h.await("at first", hostState, all...)
		h.sh("ip address del 192.0.2.200/32 dev eth0; ip rule del priority 8; ip route flush proto 68")
		h.sh("ip address del 192.0.2.101/32 dev eth0; ip rule del priority 7")
		h.await("after deletions", hostState, tracked...)
		h.sh("ip link set eth1 down; ip link set eth1 up") // the kernel drops the route without a notice
		h.await("after a link's restart", hostState, tracked...)
		h.load(file, "VI_1")
		h.await("after a reload", hostState, all...)
	})
}

// TestResourceProblems: what the kernel or ip refuses is a problem until it works or leaves the
// file, and the rest is installed.
func TestResourceProblems(t *testing.T) {
	withHost(t, func(h *testHost) {
		const good = "virtual_ipaddress_excluded {;192.0.2.200 dev eth9;};virtual_routes {;198.51.100.1 dev eth9;198.51.100.3 dev eth0;198.51.100.4 dev eth8 no_track;"
		route := "198.51.100.3 dev eth0 proto 68 scope 253"
		missing := []string{"VI_1: add 192.0.2.200/32 to eth9: there is no such interface", `VI_1: add route 198.51.100.1 dev eth9: Cannot find device "eth9"`}

		h.load(vrrpInstance("1", good+"}"), "VI_1")
		h.start()
		h.awaitProblems("without eth9", missing...)
		h.load(vrrpInstance("1", good+"198.51.100.2 dev eth0 table none;198.51.100.5 dev eth0;}"), "VI_1")
		h.awaitProblems("with a word that ip refuses", append(missing, `VI_1: add route 198.51.100.2 dev eth0 table none: argument "none" is wrong: "table" value is invalid`)...)
		h.await("the others", hostState, firstVIP, route, "198.51.100.5 dev eth0 proto 68 scope 253")
		h.load(vrrpInstance("1", good+"}"), "VI_1")
		h.sh("ip link add eth9 type bridge; ip link set eth9 addrgenmode none; ip link set eth9 up")
		h.awaitProblems("with eth9")
		h.await("with eth9", "ip -o -4 address show dev eth9 | awk '{print $4}'; ip route show dev eth9 | cut -d' ' -f1", "192.0.2.200/32", "198.51.100.1")
	})
}
