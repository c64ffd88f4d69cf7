package announce

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// leased returns resources whose addresses expire unless they are renewed.
func leased() Resources {
	h := holding()
	h.Routes = nil
	h.Timing = Timing{Repeat: 1}
	h.Lasts = 400 * time.Millisecond
	return h
}

// TestLeases: addresses are renewed while adverts are sent. After a stall they are neither renewed
// nor restored until the next advert, because another host may have them.
func TestLeases(t *testing.T) {
	t.Parallel()

	adverts := func(k *Manager, n int) {
		for range n {
			k.AdvertSent("VI_1")
			time.Sleep(100 * time.Millisecond)
		}
	}

	got := runManager(t, func(k *Manager, kernel *fakeKernel) {
		k.Set([]Resources{leased()})
		time.Sleep(50 * time.Millisecond)
		k.AdvertSent("VI_1")
		k.SetOwned(map[string]bool{"VI_1": true})
		adverts(k, 20)
		time.Sleep(5 * time.Second) // no adverts, so the address expires

		kernel.mu.Lock()
		clear(kernel.has)
		kernel.mu.Unlock()

		time.Sleep(5 * time.Second)
		adverts(k, 10)
	})

	want := `0.0 delete 192.0.2.100/32
told VI_1 false
told VI_1 true
0.1 add 192.0.2.100/32
0.1 announce 192.0.2.100/32
0.9 renew 192.0.2.100/32 for 3s
1.5 renew 192.0.2.100/32 for 3s
2.3 renew 192.0.2.100/32 for 3s
12.1 add 192.0.2.100/32
12.1 announce 192.0.2.100/32
12.9 renew 192.0.2.100/32 for 3s
13.1 delete 192.0.2.100/32
told`

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestTogether: a hundred virtual routers that change together cause one update of the data path.
func TestTogether(t *testing.T) {
	t.Parallel()

	const n = 100
	got := runManager(t, func(k *Manager, _ *fakeKernel) {
		var all []Resources
		come, leave := map[string]bool{}, map[string]bool{}
		for i := range n {
			h := holding()
			h.Name = fmt.Sprintf("VI_%d", i)
			h.Addresses = nil
			for j := range 3 {
				h.Addresses = append(h.Addresses, Address{Prefix: netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), 32-j), Device: "eth0"})
			}

			h.VMACs = []VMAC{{Name: fmt.Sprintf("vrrp.%d", i), Base: "eth0"}}
			all = append(all, h)
			come[h.Name] = true
			leave[h.Name] = false
		}

		k.Set(all)
		time.Sleep(1500 * time.Millisecond)
		k.SetOwned(come)
		time.Sleep(time.Second)
		k.SetOwned(leave)
		time.Sleep(time.Second)
	})

	if reported := strings.Count(got, "told"); reported != 3 { // at the start, when they come, and when they go
		t.Errorf("%d changes of the data path, want 3", reported)
	}
}
