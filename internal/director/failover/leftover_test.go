package failover

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/announce"
)

const (
	parentSettings = "cd /proc/sys/net/ipv4/conf; grep -H . eth0/arp_ignore eth0/arp_announce all/rp_filter"
	oneRoute       = "virtual_routes {;198.51.100.0/24 via 192.0.2.11 dev eth0;};virtual_rules {;table 7 priority 7;}"
)

// TestAfterCrash: what a dead director has left goes, although the new file doesn't name it. What
// others have added stays.
func TestAfterCrash(t *testing.T) {
	withHost(t, func(h *testHost) {
		h.sh("sysctl -q net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth0.arp_ignore=0 net.ipv4.conf.eth0.arp_announce=0")
		h.sh("ip route add default via 2001:db8::11; ip route add 198.51.100.9 via 192.0.2.11 proto 18; ip rule add priority 9 table 9 protocol 18")
		dead := &announce.Host{}
		dead.SetVMACs(nil, []announce.VMAC{{Name: "vrrp.9", Base: "eth0", MAC: [6]byte{0, 0, 0x5e, 0, 1, 9}}})

		dead.Add([]announce.Lease{
			{Address: announce.Address{Prefix: netip.MustParsePrefix("203.0.113.2/24"), Device: "eth1"}},
			{Address: announce.Address{Prefix: netip.MustParsePrefix("2001:db8::2/64"), Device: "eth0"}, Lifetime: time.Hour},
		})

		h.sh("ip route prepend default via 2001:db8::12 proto 68; ip route add blackhole 2001:db8:1::/64 proto 68; ip rule add priority 7 table 7 protocol 68;" +
			"ip route add default table 1000 proto 68 nexthop via 192.0.2.11 nexthop via 192.0.2.12")
		h.await("before", "ip -o address | grep -c '203.0.113.2/\\|db8::2/'; "+parentSettings, "2", "eth0/arp_ignore:1", "eth0/arp_announce:2", "all/rp_filter:0")
		h.load(vrrpInstance("1", ""))
		h.start()
		h.await("after", hostState+"; ip -o link show type macvlan; "+parentSettings, "default via 2001:db8::11 dev eth0 metric 1024",
			"198.51.100.9 via 192.0.2.11 dev eth0 proto 18", "9: from all lookup 9 proto 18", "eth0/arp_ignore:0", "eth0/arp_announce:0", "all/rp_filter:0")
		h.awaitProblems("after")
	})
}

// TestAfterKeepalived: what a killed keepalived has left of this file goes on a BACKUP, and becomes ours on a MASTER.
func TestAfterKeepalived(t *testing.T) {
	for _, master := range []string{"none", "VI_1"} {
		t.Run(master, func(t *testing.T) {
			withHost(t, func(h *testHost) {
				h.sh("ip link add vrrp.1 link eth0 address 00:00:5e:00:01:01 type macvlan mode private; ip address add 192.0.2.101 dev vrrp.1;" +
					"ip route add 198.51.100.0/24 via 192.0.2.11 proto 18; ip rule add priority 7 table 7 protocol 18")
				h.load(vrrpInstance("1", "use_vmac;"+oneRoute), master)
				h.start()

				var want []string
				if master != "none" {
					want = []string{"192.0.2.101/32 on vrrp.1", "198.51.100.0/24 via 192.0.2.11 dev eth0 proto 68", "7: from all lookup 7 proto 68", "macvlan mode bridge"}
				}

				h.await("after", hostState+"; ip -d link | grep -o 'macvlan mode [a-z]*' || :", want...)
			})
		})
	}
}

// TestAfterUnmarkedDirector: version 0.2.0 marked nothing. Its routes are known by its VIP, which
// is about to expire. With a VIP from DHCP, they are the host's.
func TestAfterUnmarkedDirector(t *testing.T) {
	for lifetime, want := range map[int][]string{50: nil, 3600: {"198.51.100.0/24 via 192.0.2.11 dev eth0", "7: from all lookup 7"}} {
		t.Run(fmt.Sprint(lifetime), func(t *testing.T) {
			withHost(t, func(h *testHost) {
				h.sh(fmt.Sprintf("ip address add 192.0.2.101 dev eth0 valid_lft %d preferred_lft 1; ip route replace 198.51.100.0/24 via 192.0.2.11 dev eth0; ip rule add table 7 priority 7", lifetime))
				h.Set([]announce.Resources{{
					Name: "VI_1", Lasts: time.Minute, Addresses: []announce.Address{{Prefix: netip.MustParsePrefix("192.0.2.101/32"), Device: "eth0"}},
					Routes: []announce.Route{{Args: []string{"198.51.100.0/24", "via", "192.0.2.11", "dev", "eth0"}}, {Rule: true, Args: []string{"table", "7", "priority", "7"}}},
				}})

				h.start()
				h.await("the VIP", "ip -o address show to 192.0.2.101")
				h.stop()
				h.await("after", hostState, want...)
			})
		})
	}
}

// TestVMACFollowsHost: a VMAC and its sysctls are restored, the strict reverse path filter is
// loosened on it alone, and its parent gets its old settings back after the last VMAC.
func TestVMACFollowsHost(t *testing.T) {
	withHost(t, func(h *testHost) {
		const state = hostState + "; " + parentSettings + " vrrp.1/rp_filter vrrp.1/arp_ignore || :; ip -o link show up type macvlan | wc -l"
		want := []string{"192.0.2.101/32 on vrrp.1", "eth0/arp_ignore:1", "eth0/arp_announce:2", "all/rp_filter:1", "vrrp.1/rp_filter:2", "vrrp.1/arp_ignore:1"}
		h.sh("sysctl -q net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.eth0.arp_ignore=3 net.ipv4.conf.eth0.arp_announce=0")
		h.load(vrrpInstance("1", "use_vmac")+vrrpInstance("2", "use_vmac"), "VI_1", "VI_2")
		h.start()
		h.await("two", state, append(want, "192.0.2.102/32 on vrrp.2", "2")...)
		h.SetOwned(map[string]bool{"VI_2": false})

		for _, change := range []string{":", "ip link del vrrp.1", "sysctl -q net.ipv4.conf.eth0.arp_ignore=0 net/ipv4/conf/vrrp.1/rp_filter=1; ip link set vrrp.1 down"} {
			h.sh(change)
			h.await("after "+change, state, append(want, "1")...)
		}

		h.stop()
		h.await("stopped", hostState+"; "+parentSettings, "eth0/arp_ignore:3", "eth0/arp_announce:0", "all/rp_filter:1")
	})
}
