package vrrp

import (
	"net/netip"
	"testing"
	"time"
)

// TestAlarms: a problem between two hosts raises one alarm with advice, which is cleared when the problem ends.
func TestAlarms(t *testing.T) {
	t.Parallel()

	ended := func(at string) string { return at + " high VI_1 INIT\n" + at + " low VI_1 INIT" }
	nobody := " VI_1 no_master: nobody is MASTER: no host has the VIPs; this host is in FAULT, and no other sends adverts: check drover vrrp here and on the others\n"
	for _, c := range []struct {
		name, want string
		what       func(high, low *host)
	}{
		{
			"the lower does not hear the higher", "11023 low VI_1 MASTER\n" +
				"11023 high 192.0.2.2 is MASTER too, with priority 100; ours is 150\n11023 high VI_1 again\n12023 high VI_1 again\n" +
				"13023 high VI_1 split_brain: two are MASTER, this host and 192.0.2.2 (priority 100); the other one does not receive our adverts: look for a firewall or a switch that drops them\n" +
				"13023 high VI_1 again\n14023 high VI_1 again\n14500 low VI_1 INIT\n14500 high VI_1 over: split_brain\n20000 high VI_1 INIT",
			func(_, low *host) {
				time.Sleep(8 * time.Second)

				low.end.mu.Lock()
				low.end.deaf = true
				low.end.mu.Unlock()

				time.Sleep(6500 * time.Millisecond)
				low.stop()
				time.Sleep(5500 * time.Millisecond)
			},
		},
		{
			"another password", "5414 low advert from 192.0.2.1: auth type mismatch: authentication none, expected PASS\n8023 low VI_1 MASTER\n" +
				"8023 high advert from 192.0.2.2: auth type mismatch: authentication PASS, expected none\n" +
				"10023 high VI_1 split_brain: two are MASTER, this host and 192.0.2.2 (priority 100); its adverts are refused here: auth type mismatch: authentication PASS, expected none\n" +
				"10414 low VI_1 split_brain: two are MASTER, this host and 192.0.2.1 (priority 150); its adverts are refused here: auth type mismatch: authentication none, expected PASS\n" + ended("20000"),
			func(_, low *host) {
				time.Sleep(5 * time.Second)
				other := instance(100)
				other.Auth = AuthPass
				low.set(other)
				time.Sleep(15 * time.Second)
			},
		},
		{
			"other addresses", "5414 low advert from 192.0.2.1: address list: the address 192.0.2.100 is not in our virtual_ipaddress\n" +
				"5414 low VI_1 other_addresses: 192.0.2.1 is MASTER with different addresses: the address 192.0.2.100 is not in our virtual_ipaddress; if it belongs to another cluster, give ours another virtual_router_id; otherwise make virtual_ipaddress the same on all directors\n" +
				"10414 low VI_1 over: other_addresses\n" + ended("15000"),
			func(_, low *host) {
				time.Sleep(5 * time.Second)
				other := instance(100)
				other.Addresses = []netip.Addr{addr("192.0.2.101")}
				low.set(other)
				time.Sleep(5 * time.Second)
				low.set(instance(100))
				time.Sleep(5 * time.Second)
			},
		},
		{
			"FAULT everywhere", "5000 low VI_1 FAULT\n5900 high VI_1 FAULT\n14000 low" + nobody + "15000 high" + nobody +
				"20000 high VI_1 BACKUP\n23414 high VI_1 MASTER\n23414 low VI_1 over: no_master\n24000 high VI_1 over: no_master\n" + ended("30000"),
			func(high, low *host) {
				time.Sleep(5 * time.Second)
				for _, h := range []*host{low, high} {
					h.track(100, "a script fails")
					time.Sleep(900 * time.Millisecond)
				}

				time.Sleep(13200 * time.Millisecond)
				high.track(150)
				time.Sleep(10 * time.Second)
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) { live(t, elected+c.want, c.what) })
	}
}
