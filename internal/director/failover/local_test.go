package failover

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/announce"
)

func TestPlaceLocal(t *testing.T) {
	var own []announce.OwnAddress
	for prefix, device := range map[string]string{"192.0.2.1/24": "eth0", "192.0.2.129/25": "eth1", "2001:db8::1/64": "eth1"} {
		own = append(own, announce.OwnAddress{Prefix: netip.MustParsePrefix(prefix), Device: device})
	}

	addr := netip.MustParseAddr
	got := map[string][]string{}
	for name, addresses := range placeLocal(&config.Config{Local: []config.LocalAddress{
		{Addr: addr("192.0.2.1"), Instance: "VI"}, // the host's own
		{Addr: addr("192.0.2.200"), Instance: "VI"},
		{Addr: addr("192.0.2.201"), Instance: "VI", Device: "eth0"},
		{Addr: addr("2001:db8::200"), Instance: "VI", Device: "dpdk0"},
		{Addr: addr("198.51.100.1")},
	}}, own) {
		for _, a := range addresses {
			got[name] = append(got[name], fmt.Sprintf("%s %s deprecated=%t", a.Prefix, a.Device, a.Expires))
		}
	}

	want := map[string][]string{
		"VI":       {"192.0.2.200/32 eth1 deprecated=false", "192.0.2.201/32 eth0 deprecated=false", "2001:db8::200/128 eth1 deprecated=true"},
		staticName: {"198.51.100.1/32 lo deprecated=false"},
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestPlaceLocalOnNetworksOfTheFile: an interface may have no address but a static one or a VIP.
func TestPlaceLocalOnNetworksOfTheFile(t *testing.T) {
	c := &config.Config{Local: []config.LocalAddress{{Addr: netip.MustParseAddr("192.0.2.200")}, {Addr: netip.MustParseAddr("2001:db8::200")}}}
	c.VRRP.StaticAddresses = []vrrpconf.VIP{{Prefix: netip.MustParsePrefix("192.0.2.1/24"), Device: "eth0"}}
	c.VRRP.Instances = make([]vrrpconf.Instance, 1)
	c.VRRP.Instances[0].Interface = "eth1"
	c.VRRP.Instances[0].VIPs = []vrrpconf.VIP{{Prefix: netip.MustParsePrefix("2001:db8::1/64")}}

	var got []string
	for _, a := range placeLocal(c, nil)[staticName] {
		got = append(got, a.Device)
	}

	if diff := cmp.Diff([]string{"eth0", "eth1"}, got); diff != "" {
		t.Errorf("interfaces (-want +got):\n%s", diff)
	}
}

// TestLocalAddressLeavesLoopback: the network may come up after the director.
func TestLocalAddressLeavesLoopback(t *testing.T) {
	withHost(t, func(h *testHost) {
		const where = "ip -o address show to 198.51.100.200 | awk '{print $2}'"
		c := &config.Config{Local: []config.LocalAddress{{Addr: netip.MustParseAddr("198.51.100.200")}}}
		m := newLocalMover(h.Manager)
		m.set(c, []announce.Resources{{Name: staticName, Static: true, Addresses: placeLocal(c, nil)[staticName]}})
		h.start()

		w, err := m.follow(nil)
		if err != nil || w == nil {
			h.t.Fatalf("the watcher is %v: %v", w, err)
		}
		defer w.Close()

		h.await("without its network", where, "lo")
		h.sh("ip address add 198.51.100.1/24 dev eth1")
		<-w.Changed()
		if _, err := m.follow(w); err != nil {
			h.t.Fatal(err)
		}

		h.await("with its network", where, "eth1")
	})
}

func TestRemovedLocalAddressStaysWhileNeeded(t *testing.T) {
	withHost(t, func(h *testHost) {
		const held = "ip -o address show dev eth1 to 198.51.100.192/26 | awk '{print $4}' | sort | xargs"
		m := newLocalMover(h.Manager)
		reload := func(addrs ...netip.Addr) {
			c := &config.Config{}
			for _, a := range addrs {
				c.Local = append(c.Local, config.LocalAddress{Addr: a})
			}
			own := []announce.OwnAddress{{Prefix: netip.MustParsePrefix("198.51.100.1/24"), Device: "eth1"}}
			m.set(c, []announce.Resources{{Name: staticName, Static: true, Addresses: placeLocal(c, own)[staticName]}})
		}

		busy := netip.MustParseAddr("198.51.100.200")
		idle := netip.MustParseAddr("198.51.100.201")
		fresh := netip.MustParseAddr("198.51.100.202")

		reload(busy, idle)
		h.start()
		h.await("at first", held, "198.51.100.200/32 198.51.100.201/32")

		m.setNeeded([]netip.Addr{busy})
		reload()
		reload(fresh)
		h.await("after two reloads", held, "198.51.100.200/32 198.51.100.202/32")

		m.setNeeded(nil)
		h.await("after its last connection", held, "198.51.100.202/32")
	})
}
