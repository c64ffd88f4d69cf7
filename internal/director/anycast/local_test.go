package anycast

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A fakeTable is a scene's connections, and what sync knows about local addresses.
type fakeTable struct {
	open     map[netip.Addr]int
	err      error
	slow     time.Duration // a count takes so long
	scans    int
	orphaned []netip.Addr
	kept     []netip.Addr // on their interfaces
	ours     []netipx.IPRange
	theirs   map[netipx.IPRange]netip.Addr
}

func localAddr(host byte) netip.Addr { return netip.AddrFrom4([4]byte{203, 0, 113, host}) }

var peerAddr = netip.MustParseAddr("192.0.2.2")

func (f *fakeTable) peerHas(first, last byte) {
	f.theirs = map[netipx.IPRange]netip.Addr{netipx.IPRangeFrom(localAddr(first), localAddr(last)): peerAddr}
}

func (s *scene) SetLocal(r []netipx.IPRange) { s.with(func() { s.table.ours = r }) }

func (s *scene) PeersLocal() (m map[netipx.IPRange]netip.Addr) {
	s.with(func() { m = s.table.theirs })
	return m
}

func (s *scene) scanCount() (n int) {
	s.with(func() { n = s.table.scans })
	return n
}

func (s *scene) countOwned(ours func(netip.Addr) bool) (map[netip.Addr]int, error) {
	var table fakeTable
	s.with(func() {
		s.table.scans++
		table = s.table
	})

	time.Sleep(table.slow)
	counts := map[netip.Addr]int{}
	for a, n := range table.open {
		if ours(a) || !a.IsValid() { // the second stands for the director's own address
			counts[a] = n
		}
	}

	return counts, table.err
}

func (s *scene) endOrphans(orphaned func(netip.Addr) bool) error {
	for host := range byte(10) {
		if orphaned(localAddr(host)) {
			s.with(func() { s.table.orphaned = append(s.table.orphaned, localAddr(host)) })
		}
	}
	return nil
}

func fullNATConfig(local ...netip.Addr) *config.Config {
	c := testConfig()
	c.VirtualServers = []config.VirtualServer{{
		Name: "https", Announced: true, Template: lvs.Service{Local: lvs.NewLocalAddresses(local...)},
		RealServers: []config.RealServer{{Destination: lvs.Destination{Forwarding: lvs.FullNAT}}},
	}}
	return c
}

// startFullNAT runs a part with the local addresses 1 and 2.
func startFullNAT(t *testing.T) *scene {
	s := start(t, t.TempDir())
	s.Set(fullNATConfig(localAddr(1), localAddr(2)))
	return s
}

// sends makes a change, and then compares the last bytes of the router's routes, and the progress of a drain.
func (s *scene) sends(t *testing.T, change func(), want string) {
	t.Helper()
	s.with(change)
	time.Sleep(poolsInterval + time.Second)
	s.hasSent(t, want)
}

func (s *scene) hasSent(t *testing.T, want string) {
	t.Helper()

	synctest.Wait()
	b := s.published.Load()
	got := []string{}
	s.with(func() {
		for _, a := range slices.SortedFunc(maps.Keys(s.sent), netip.Addr.Compare) {
			got = append(got, fmt.Sprint(a.As16()[15]))
		}

		for _, l := range b.Local {
			_, sent := s.sent[l.Address]
			told := slices.ContainsFunc(s.table.ours, func(r netipx.IPRange) bool { return r.Contains(l.Address) })
			if l.Address.Is4() && (sent != l.Announced || sent != told) {
				t.Errorf("%+v: sent %v, told to the peers %v", l, sent, told)
			}
		}

		if b.Neighbors[0].Routes != len(s.sent) && !s.state.IPv6 {
			t.Errorf("the status has %d routes, want %d", b.Neighbors[0].Routes, len(s.sent))
		}
	})

	if b.Draining {
		got = append(got, "draining")
	}
	if b.Left != nil {
		got = append(got, fmt.Sprint("left=", *b.Left))
	}
	if text := strings.Join(got, " "); text != want {
		t.Errorf("got %q, want %q", text, want)
	}
}

func (s *scene) setDrained(t *testing.T, drain *status.BGPDrain) {
	t.Helper()
	_, err := s.setDrain(drain, true)
	must.NoError(t, err)
}

func TestDrainKeepsLocalAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		open := func(counts map[netip.Addr]int) func() { return func() { s.table.open = counts } }
		s.sends(t, s.connect, "100 1 2")
		if s.scanCount() > 0 {
			t.Error("it reads the table without need")
		}

		s.setDrained(t, &status.BGPDrain{})
		time.Sleep(time.Second - 1) // clients may still come
		s.hasSent(t, "1 2 draining")
		s.sends(t, open(map[netip.Addr]int{localAddr(1): 2, localAddr(2): 3, localAddr(3): 9}), "1 2 draining left=5")
		if n := s.scanCount(); n > 4 {
			t.Errorf("%d scans in 3 s", n)
		}

		s.sends(t, open(map[netip.Addr]int{localAddr(2): 3}), "2 draining left=3")
		s.sends(t, open(map[netip.Addr]int{{}: 1}), "draining left=1")
		s.sends(t, open(nil), "left=0")
		s.setDrained(t, &status.BGPDrain{})
		s.Set(fullNATConfig(localAddr(1), localAddr(2)))
		s.hasSent(t, "left=0")
		s.sends(t, func() { s.table.err = errors.New("unreadable") }, "1 2 draining")
		s.setDrained(t, nil)
		s.sends(t, func() {}, "100 1 2")
	})
}

func TestOldCountEndsNoDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		s.sends(t, func() {
			s.connect()
			s.table.slow = 4 * time.Second
		}, "100 1 2")

		s.setDrained(t, &status.BGPDrain{})
		s.sends(t, func() {}, "1 2 draining")
		s.setDrained(t, nil)
		s.setDrained(t, &status.BGPDrain{})
		s.sends(t, func() {}, "1 2 draining")
		s.sends(t, func() {}, "1 2 draining")
		if n := s.scanCount(); n != 1 {
			t.Errorf("%d scans of a large table, want 1", n)
		}
	})
}

func TestLocalAddressesFollowTheTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		s.sends(t, func() {
			s.connect()
			s.peer = true
		}, "100 1 2")

		s.with(func() { s.director.VirtualServers = nil })
		time.Sleep(peerSettleTime)
		s.sends(t, func() {}, "1 2") // without a quorum
		s.setDrained(t, &status.BGPDrain{})
		s.sends(t, func() {}, "left=0")
		s.sends(t, func() { s.director.Hooks.Error = "not loaded" }, "draining")

		s.sends(t, func() {
			s.director.Hooks.Error = ""
			s.behind = errors.New("behind")
		}, "draining")

		s.sends(t, func() {
			s.behind = nil
			s.table.open = map[netip.Addr]int{localAddr(1): 1}
		}, "1 draining left=1")
	})
}

func TestRemovedLocalAddressOutlastsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		s.sends(t, func() {
			s.connect()
			s.table.open = map[netip.Addr]int{localAddr(1): 1, localAddr(2): 1}
		}, "100 1 2")

		s.Set(fullNATConfig(localAddr(3)))
		s.sends(t, func() {}, "100 1 2 3")
		s.sends(t, func() { s.table.peerHas(2, 2) }, "100 1 3")
		s.sends(t, func() { s.table.open = nil }, "100 3")
		s.stop()
		time.Sleep(time.Second - 1)

		s.with(func() {
			if len(s.sent) != 1 || s.closed > 0 {
				t.Errorf("while it stops it sends %v, want the local address", s.sent)
			}
		})
	})
}

func TestRemovedLocalAddressIsKeptOnItsInterface(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		keeps := func(want ...netip.Addr) {
			t.Helper()
			s.with(func() {
				if !slices.Equal(s.table.kept, want) {
					t.Errorf("it keeps %v, want %v", s.table.kept, want)
				}
			})
		}

		s.sends(t, func() {
			s.connect()
			s.table.open = map[netip.Addr]int{localAddr(1): 1}
		}, "100 1 2")
		s.Set(fullNATConfig(localAddr(2)))
		keeps(localAddr(1)) // at once, because the virtual routers get the file next

		s.sends(t, func() { s.table.open = nil }, "100 2")
		keeps()

		s.Set(fullNATConfig(localAddr(3)))
		s.Set(&config.Config{})
		keeps()
	})
}

func TestSharedLocalAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		named := func() {
			t.Helper()
			if got := s.published.Load().Local; got[0].SharedWith.IsValid() || got[1].SharedWith != peerAddr {
				t.Errorf("got %+v, want the second shared", got)
			}
		}

		s.with(func() { s.table.peerHas(2, 5) })
		s.Set(fullNATConfig(localAddr(1), localAddr(2)))
		s.sends(t, s.connect, "1")
		s.after(t, named, "local address 203.0.113.2: 192.0.2.2 announces it too")
		s.sends(t, func() { s.table.theirs = nil }, "100 1 2")
		s.sends(t, func() { s.table.peerHas(2, 5) }, "100 1 2") // both have started at once
		named()
		s.setDrained(t, &status.BGPDrain{})
		s.sends(t, func() { s.table.open = map[netip.Addr]int{localAddr(2): 7} }, "left=0")
	})
}

func TestVIPNeedsItsLocalAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		six := netip.MustParseAddr("2001:db8::6")
		s.Set(fullNATConfig(six))
		s.after(t, func() {}, reasonNoSession)
		s.after(t, s.connect, "") // BGP is not meant to carry it

		c := fullNATConfig(six)
		bgpconf.Of(c).Neighbors[0].NextHop6 = netip.MustParseAddr("2001:db8::1")
		s.Set(c)
		s.after(t, func() {}, "local address 2001:db8::6: "+reasonNoFamily)
		if got := s.published.Load().Local[0]; got.Announced || got.Reason != reasonNoFamily {
			t.Errorf("got %+v", got)
		}

		s.sends(t, func() { s.state.IPv6 = true }, "100 6")
		s.Set(&config.Config{})

		s.with(func() {
			if s.table.ours != nil {
				t.Errorf("without BGP it names %v", s.table.ours)
			}
		})
	})
}

func TestOrphans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		s.sends(t, s.connect, "100 1 2")
		s.sends(t, func() { s.table.peerHas(2, 5) }, "100 1 2")
		s.with(func() { s.table.peerHas(5, 6) })

		for _, want := range [][]netip.Addr{nil, {localAddr(3), localAddr(4)}, {localAddr(3), localAddr(4)}} {
			time.Sleep(orphanTime - time.Second)
			s.with(func() {
				if !slices.Equal(s.table.orphaned, want) {
					t.Errorf("orphaned %v, want %v", s.table.orphaned, want)
				}
			})
		}
	})
}
