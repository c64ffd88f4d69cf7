package anycast

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/bgp"
	"github.com/drover-lvs/drover/test/must"
)

var vip = netip.MustParseAddr("198.51.100.100")

// A scene is a part with one router, and all that the part sees of its director.
type scene struct {
	*Part
	stop func()
	bfd  func(session string, reached bool, why string)

	mu              sync.Mutex // protects what follows
	director        status.Snapshot
	behind          error
	peer, withdrawn bool
	state           bgp.State
	sent            map[netip.Addr]bgp.Attributes
	opened, closed  int
	table           fakeTable
}

type reporter func() any

func (r reporter) Status() any { return r() }

func (s *scene) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *scene) Synced() (err error) {
	s.with(func() { err = s.behind })
	return err
}
func (s *scene) CanDrain() error      { return nil }
func (s *scene) SetWithdrawn(is bool) { s.with(func() { s.withdrawn = is }) }
func (s *scene) PeerAnnounces() (is bool) {
	s.with(func() { is = s.peer })
	return is
}

func (s *scene) State() (state bgp.State) {
	s.with(func() { state = s.state })
	return state
}

func (s *scene) Close(bool) {
	s.with(func() {
		s.sent = nil
		s.closed++
	})
}

func (s *scene) Announce(routes map[netip.Addr]bgp.Attributes) error {
	s.with(func() { s.sent = maps.Clone(routes) })
	return nil
}

func testConfig() *config.Config {
	return config.Set(&config.Config{}, &bgpconf.BGP{
		AS: 64497, WithdrawDelay: time.Second, VIPs: []bgpconf.AnnouncedVIP{{Addr: vip, VirtualServers: []string{"http", "https"}}},
		Neighbors: []bgpconf.BGPNeighbor{{Addr: netip.MustParseAddrPort("192.0.2.254:179"), AS: 64496}},
	})
}

// start runs a part whose session is down. Call it in a synctest bubble.
func start(t *testing.T, folder string) *scene {
	s := &scene{director: status.Snapshot{VirtualServers: []status.VirtualStatus{{Name: "http"}, {Name: "https", Quorum: true}}}}
	all := reporter(func() any { return status.Section(func(to *status.Snapshot) { s.with(func() { *to = s.director }) }) })
	s.Part = New(daemon.DirectorHost{Log: slog.New(slog.DiscardHandler), Emit: func(status.Event) {}}, Options{
		Sync: s, Pools: all, DataPath: []Reporter{all}, FollowBFD: func(f func(string, bool, string)) { s.bfd = f }, DrainFile: filepath.Join(folder, "drained"),
		open: func(bgp.Settings, func()) (session, error) {
			s.with(func() { s.opened++ })
			return s, nil
		},
		InterfaceTo: func(netip.Addr) string { return "eth0" }, CountOwned: s.countOwned, EndOrphans: s.endOrphans,
		KeepLocal: func(addrs []netip.Addr) { s.with(func() { s.table.kept = addrs }) },
	})

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) })
	s.stop = cancel
	t.Cleanup(running.Wait)

	s.Set(testConfig())
	return s
}

// after makes a change, and checks that the VIP is then announced, or withheld for the given reason.
func (s *scene) after(t *testing.T, change func(), reason string) {
	t.Helper()

	s.with(change)
	time.Sleep(poolsInterval + time.Second)
	synctest.Wait()

	route := s.published.Load().Routes[0]
	s.with(func() {
		_, sent := s.sent[vip]
		if sent != (reason == "") || route.Announced != sent || !strings.Contains(route.Reason, reason) {
			t.Errorf("sent: %v, status %+v; want the reason %q", sent, route, reason)
		}
	})
}

func (s *scene) connect() { s.state = bgp.State{Up: true, IPv4: true} }

func TestAnnouncesOnlyWhatItServes(t *testing.T) {
	const noQuorum = "has a quorum here"
	pool := func(v status.VirtualStatus) func(*status.Snapshot) {
		return func(s *status.Snapshot) {
			v.Name = "https"
			s.VirtualServers = []status.VirtualStatus{v}
		}
	}

	for _, row := range []struct {
		name   string
		change func(*status.Snapshot)
		reason string
	}{
		{"no quorum", pool(status.VirtualStatus{}), noQuorum},
		{"a sorry server", pool(status.VirtualStatus{Sorry: &status.SorryStatus{Serves: true}}), ""},
		{"the last server drains", pool(status.VirtualStatus{Servers: []status.ServerStatus{{Alive: true, Leaving: true}}}), ""},
		{"refused by the data path", func(s *status.Snapshot) { s.LeftOut = []status.LeftOut{{VirtualServer: "https"}} }, noQuorum},
		{"ip_vs", func(s *status.Snapshot) { s.DataPath.Kind = "ip_vs" }, "ip_vs"},
		{"unloaded", func(s *status.Snapshot) { s.Hooks.Error = "not loaded" }, "not loaded"},
		{"no hook towards the router", func(s *status.Snapshot) { s.Hooks.Lost = []string{"eth0"} }, "no hook"},
		{"no hook elsewhere", func(s *status.Snapshot) { s.Hooks.Lost = []string{"eth7"} }, ""},
		{"frozen, but forwarding", func(s *status.Snapshot) { s.DataPathError = "locked" }, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := start(t, t.TempDir())
				s.after(t, func() {
					s.connect()
					s.peer = true
				}, "")

				s.with(func() { row.change(&s.director) })
				time.Sleep(peerSettleTime)
				s.after(t, func() {}, row.reason)
			})
		})
	}
}

func TestWaitsForSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		behind := errors.New("behind")
		s.after(t, func() {}, "no BGP session")

		s.after(t, func() {
			s.connect()
			s.behind = behind
		}, "behind")

		s.after(t, func() { s.behind = nil }, "")
		s.after(t, func() { s.behind = behind }, "") // a peer joins
		s.after(t, func() { s.state = bgp.State{} }, "no BGP session")
		s.after(t, s.connect, "behind") // it was cut off
		time.Sleep(maxSyncWait)
		s.after(t, func() {}, "")
	})
}

func TestWithdrawsBeforeItStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		s.after(t, s.connect, "")
		s.stop()

		for closed := range 2 {
			time.Sleep(900 * time.Millisecond)
			s.with(func() {
				if len(s.sent) > 0 || s.closed != closed {
					t.Errorf("routes %v, %d closed; want none, %d", s.sent, s.closed, closed)
				}
			})
		}
	})
}

func TestUnreadablePasswordEndsNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		c := testConfig()
		bgpconf.Of(c).Neighbors[0].PasswordFile = filepath.Join(t.TempDir(), "missing")
		s.Set(c)
		s.after(t, s.connect, "")
		if s.opened != 1 {
			t.Errorf("%d sessions were opened, want 1", s.opened)
		}
	})
}

func TestStoredDrainOpens(t *testing.T) {
	for text, reason := range map[string]string{`{"since":"2026-12-27T04:00:00Z","by":"root","reason":"kernel"}`: "kernel", "{": "can't read"} {
		synctest.Test(t, func(t *testing.T) {
			folder := t.TempDir()
			must.NoError(t, os.WriteFile(filepath.Join(folder, "drained"), []byte(text), 0o600))
			s := start(t, folder)
			s.after(t, s.connect, reasonDrained)
			if drain := s.published.Load().Drain; !strings.Contains(drain.Reason, reason) {
				t.Errorf("drain %+v, want the reason %q", drain, reason)
			}
		})
	}
}

// Directors may get the bfd keyword before their router does, and all in the same reload.
func TestOnlyBFDThatWasUpEndsASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		c := testConfig()
		s.after(t, s.connect, "")
		bgpconf.Of(c).Neighbors[0].BFD = "router"
		s.Set(c)

		for i, step := range []struct {
			reached bool
			closed  int
		}{{false, 0}, {true, 0}, {false, 1}, {false, 1}} {
			s.after(t, func() { s.bfd("router", step.reached, "no packet in time") }, "")
			s.with(func() {
				if s.closed != step.closed {
					t.Errorf("step %d: %d resets, want %d", i, s.closed, step.closed)
				}
			})
		}
	})
}

// TestBadPasswordShows: the session outlives such a reload, but would not outlive a restart.
func TestBadPasswordShows(t *testing.T) {
	folder := t.TempDir()
	twoLines := filepath.Join(folder, "password")
	must.NoError(t, os.WriteFile(twoLines, []byte("# router 1\nsecret\n"), 0o600))

	synctest.Test(t, func(t *testing.T) {
		s := start(t, folder)
		s.after(t, s.connect, "")

		for _, row := range [][2]string{{twoLines, "expected one line"}, {folder, "regular file"}, {twoLines + "x", "no such file"}, {"", ""}} {
			c := testConfig()
			bgpconf.Of(c).Neighbors[0].PasswordFile = row[0]
			s.Set(c)
			s.after(t, func() {}, "")

			var got status.Snapshot
			s.Status().(status.Section)(&got)
			if len(got.LeftOut) != min(len(row[1]), 1) || row[1] != "" && !strings.Contains(got.LeftOut[0].Reason, row[1]) {
				t.Errorf("%q: left out %v, want %q", row[0], got.LeftOut, row[1])
			}
		}
	})
}

func TestBlockWithoutNeighbor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		c := testConfig()
		bgpconf.Of(c).Neighbors = nil
		s.Set(c)
		s.after(t, func() {}, "the bgp block has a mistake")
	})
}

func TestGracefulRestartWithoutSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		c := testConfig()
		bgpconf.Of(c).GracefulRestart = time.Minute
		s.Set(c)
		if got := s.published.Load().Routes[0].Reason; got != reasonNoSession {
			t.Errorf("the reason is %q", got)
		}
	})
}
