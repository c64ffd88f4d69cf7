package announce

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// runManager runs a scenario on a Manager, and returns the kernel calls that it made.
func runManager(t *testing.T, what func(*Manager, *fakeKernel)) (notes string) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(480 * time.Millisecond) // so that no tick coincides with a step of the test
		kernel := &fakeKernel{begin: time.Now(), has: map[string]bool{}, signal: make(chan struct{})}
		k := NewManager(Options{
			Kernel: kernel,
			OnOwnership: func(all []Ownership, changed bool) error {
				kernel.mu.Lock()
				defer kernel.mu.Unlock()

				text := "told"
				for _, h := range all {
					text += fmt.Sprint(" ", h.Name, " ", h.Owned)
				}

				if changed {
					kernel.notes = append(kernel.notes, text)
				}

				return nil
			},
			Log: func(text string) {
				kernel.mu.Lock()
				defer kernel.mu.Unlock()
				kernel.notes = append(kernel.notes, "log "+text)
			},
		})

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { k.Run(ctx) })
		what(k, kernel)
		synctest.Wait()
		cancel()
		running.Wait()
		notes = strings.Join(kernel.notes, "\n")
	})

	return notes
}

var vip = Address{Prefix: netip.MustParsePrefix("192.0.2.100/32"), Device: "eth0"}

func holding() Resources {
	return Resources{Name: "VI_1", Addresses: []Address{vip}, Routes: []Route{{Args: []string{"default"}}}, Timing: Timing{Repeat: 2, Delay: 5 * time.Second, LowerRepeat: 1}}
}

func TestManager(t *testing.T) {
	t.Parallel()

	const left = "delete 192.0.2.100/32\ntold VI_1 false\n0.0 route false [default]18\n"
	const entered = "told VI_1 true\n1.5 add 192.0.2.100/32\n1.5 route true [default]\n1.5 announce 192.0.2.100/32\n1.5 announce 192.0.2.100/32\n"
	wait := func(s float64) { time.Sleep(time.Duration(s * float64(time.Second))) }
	for _, c := range []struct {
		name, want string
		what       func(*Manager, *fakeKernel)
	}{
		{"what an earlier process left goes", "0.0 " + left[:len(left)-1], func(k *Manager, _ *fakeKernel) {
			k.Set([]Resources{holding()})
			wait(3)
		}},
		{"the host's own address is announced once", "0.0 " + left + "1.5 announce 192.0.2.1/32", func(k *Manager, _ *fakeKernel) {
			k.Set([]Resources{holding()})
			wait(1.5)
			k.AnnounceOnce("eth0", netip.MustParseAddr("192.0.2.1"))
			wait(3)
		}},
		{
			"it comes, is told twice, and goes", "0.0 " + left + entered + "6.5 announce 192.0.2.100/32\n6.5 announce 192.0.2.100/32\n" +
				"8.5 delete 192.0.2.100/32\ntold VI_1 false\n8.5 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(7)
				k.SetOwned(map[string]bool{"VI_1": false})
				wait(3)
			},
		},
		{
			"it is here from the first moment on", "told VI_1 true\n0.0 add 192.0.2.100/32\n0.0 route false [default]18\n0.0 route true [default]\n0.0 announce 192.0.2.100/32\n0.0 announce 192.0.2.100/32\n" +
				"5.0 announce 192.0.2.100/32\n5.0 announce 192.0.2.100/32\n6.0 delete 192.0.2.100/32\ntold\n6.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(6)
			},
		},
		{
			"the end", "0.0 " + left + entered + "2.0 delete 192.0.2.100/32\ntold\n2.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)
			},
		},
		{
			"another one says that it is his", "0.0 " + left + entered + "2.0 announce 192.0.2.100/32\n" +
				"2.0 delete 192.0.2.100/32\ntold\n2.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)
				k.Reannounce("VI_1")
			},
		},
		{
			"somebody takes an address away", "0.0 " + left + entered +
				"2.1 add 192.0.2.100/32\n2.1 route true [default]\n2.1 announce 192.0.2.100/32\n2.1 announce 192.0.2.100/32\n" +
				"3.0 delete 192.0.2.100/32\ntold\n3.0 route false [default]",
			func(k *Manager, kernel *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)
				kernel.lose()
				wait(1)
			},
		},
		{
			"what fails is tried again, and told once", "0.0 " + left + "told VI_1 true\n1.5 add 192.0.2.100/32\n1.5 route true [default]: failed\n" +
				"log VI_1: route true [default]: no such device\n1.5 announce 192.0.2.100/32\n1.5 announce 192.0.2.100/32\n" +
				"2.5 route true [default]: failed\n3.5 route true [default]\n" +
				"4.0 delete 192.0.2.100/32\ntold\n4.0 route false [default]",
			func(k *Manager, kernel *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				kernel.fail("route true")
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(1.5)
				kernel.fail("")
				wait(1)
			},
		},
		{
			"who is told has forgotten", "0.0 " + left + entered + "told VI_1 true\n" +
				"2.0 delete 192.0.2.100/32\ntold\n2.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)
				k.Refresh()
			},
		},
		{
			"a reload with another address, while it is here", "0.0 " + left + entered +
				"2.0 delete 192.0.2.100/32\ntold VI_1 true\n2.0 add 192.0.2.101/32\n" +
				"2.0 announce 192.0.2.101/32\n2.0 announce 192.0.2.101/32\n3.0 delete 192.0.2.101/32\ntold\n3.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)

				h := holding()
				h.Addresses = slices.Clone(h.Addresses)
				h.Addresses[0].Prefix = netip.MustParsePrefix("192.0.2.101/32")
				k.Set([]Resources{h})
				wait(1)
			},
		},
		{
			"a reload that ends a MASTER never adds its new address", "0.0 " + left + entered +
				"2.0 delete 192.0.2.100/32\ntold VI_1 false\n2.0 route false [default]",
			func(k *Manager, _ *fakeKernel) {
				k.Set([]Resources{holding()})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)

				h := holding()
				h.Addresses = []Address{{Prefix: netip.MustParsePrefix("192.0.2.101/32"), Device: "eth0"}}

				k.Batch(func() {
					k.Set([]Resources{h})
					for range 100 { // the clock stands still while the Manager waits for a mutex
						runtime.Gosched()
					}
					k.SetOwned(map[string]bool{"VI_1": false})
				})

				wait(1)
			},
		},
		{
			"a VMAC and a barrier come before the address, and go behind it", "0.0 delete 192.0.2.100/32\n0.0 vrrp.51 false\ntold VI_1 false\n" +
				"1.5 shut \"192.0.2.100/32\"\n1.5 vrrp.51 true\ntold VI_1 true\n1.5 add 192.0.2.100/32\n1.5 announce 192.0.2.100/32\n1.5 announce 192.0.2.100/32\n" +
				"2.0 delete 192.0.2.100/32\n2.0 vrrp.51 false\ntold\n2.0 shut \"\"",
			func(k *Manager, _ *fakeKernel) {
				h := holding()
				h.VMACs = []VMAC{{Name: "vrrp.51", Base: "eth0"}}
				h.NoAccept = true
				h.Routes = nil
				k.Set([]Resources{h})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(0.5)
			},
		},
		{
			"messages keep apart, and those of other interfaces come again", "0.0 delete 192.0.2.100/32\n0.0 delete 198.51.100.1/32\ntold VI_1 false\ntold VI_1 true\n" +
				"1.5 add 192.0.2.100/32\n1.5 add 198.51.100.1/32\n1.5 announce 192.0.2.100/32\n1.5 announce 198.51.100.1/32\n" +
				"1.8 announce 192.0.2.100/32\n1.8 announce 198.51.100.1/32\n5.5 announce 198.51.100.1/32\n9.5 announce 198.51.100.1/32\n" +
				"10.5 delete 192.0.2.100/32\n10.5 delete 198.51.100.1/32\ntold",
			func(k *Manager, _ *fakeKernel) {
				h := holding()
				other := Address{Prefix: netip.MustParsePrefix("198.51.100.1/32"), Device: "eth1", Extra: true}
				h.Addresses = append(h.Addresses, other)
				h.Routes = nil
				h.Timing = Timing{Repeat: 2, Extra: 4 * time.Second}
				k.SetRateLimits([]RateLimit{{ARP: 300 * time.Millisecond}, {ARP: 200 * time.Millisecond, Interfaces: []string{"eth1"}}})
				k.Set([]Resources{h})
				wait(1.5)
				k.SetOwned(map[string]bool{"VI_1": true})
				wait(9)
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, runManager(t, c.what)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestApplied(t *testing.T) {
	t.Parallel()

	runManager(t, func(k *Manager, kernel *fakeKernel) {
		k.Set([]Resources{holding()})

		for _, owned := range []bool{true, true, false} {
			began := time.Now()
			k.SetOwned(map[string]bool{"VI_1": owned})
			<-k.Applied()

			kernel.mu.Lock()
			has := slices.Contains(slices.Collect(maps.Values(kernel.has)), true)
			if has != owned || time.Since(began) > 0 {
				t.Errorf("owned %v: the kernel has %v after %v", owned, kernel.has, time.Since(began))
			}
			kernel.mu.Unlock()
		}
	})
}
