package pools

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestServersLeaveAndReturn(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		s.wants("at the start", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		s.wantsEvents("at the start", "Gained quorum 1+0=1 <= 2 for VS [192.0.2.1]:tcp:80")
		s.report("198.51.100.12", false)
		s.wants("one failed", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1")
		s.wantsEvents("one failed", "Removing service [198.51.100.12]:tcp:80 from VS [192.0.2.1]:tcp:80")
		s.report("198.51.100.12", true)
		s.wants("it came back", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		s.wantsEvents("it came back", "Adding service [198.51.100.12]:tcp:80 to VS [192.0.2.1]:tcp:80")
		s.end()
		s.wants("after the end", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
	})
}

// TestRestart: a server that was down stays down until it is probed, and correct services are not rewritten.
func TestRestart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		s.report("198.51.100.12", false)
		s.end()
		s.table.log = nil
		s.run()
		s.wants("after a restart", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1")
		if len(s.table.log) > 0 {
			t.Errorf("the restart changed the data path: %q", s.table.log)
		}

		s.wantsEvents("after a restart")
		s.report("198.51.100.12", true)
		s.wants("it came back", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		s.end()
		s.store.Boot = "another"
		s.table = fakeTable{}
		s.run()
		s.wants("after a boot", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		s.end()
	})
}

func TestReload(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()
		s.report("198.51.100.12", false)
		s.table.log = nil
		s.reported = nil

		s.refuse = errors.New("test.conf:3: nonsense")
		if err := s.daemon.Reload(t.Context(), status.Cause{}); err == nil {
			t.Error("a bad file was taken")
		}

		s.wantsEvents("refused", "The new configuration is refused, the old one stays in force")
		s.refuse = nil

		changed := virtual(1, 11, 12, 13)
		changed.RealServers[1].Checks[0].Retry = 7 // give the failed server a different check
		s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{changed}}
		if err := s.daemon.Reload(t.Context(), status.Cause{}); err != nil {
			t.Error(err)
		}

		s.wants("after the reload", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.13:80=1")
		want := []string{"delete TCP 192.0.2.2:80", "add TCP 192.0.2.1:80 198.51.100.13:80"}
		if diff := cmp.Diff(want, s.table.log); diff != "" {
			t.Errorf("changes (-want +got):\n%s", diff)
		}

		s.wantsEvents("after the reload", "Removing service [198.51.100.11]:tcp:80 from VS [192.0.2.2]:tcp:80",
			"Removing Virtual Server [192.0.2.2]:tcp:80", "The configuration is in force: 1 virtual server, 0 new, 1 gone")
		s.report("198.51.100.12", true)
		s.wants("it came back", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.13:80=1 198.51.100.12:80=1")
		s.end()
	})
}

// TestForeign: services and servers added with ipvsadm are left alone, even inside one of our services.
func TestForeign(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		other := lvs.Service{ServiceKey: lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.9:80"), Family: lvs.IPv4}, Scheduler: "rr"}
		s.table.services = []lvs.ServiceState{{Service: other}}
		s.run()
		s.table.staged = s.table.services
		_ = s.table.AddDestination(s.config.VirtualServers[0].Services[0], lvs.Destination{Addr: netip.MustParseAddrPort("198.51.100.77:80"), Weight: 1})
		s.report("198.51.100.11", false)
		s.wants("one of ours failed", "TCP 192.0.2.9:80 rr:\nTCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.77:80=1")
		s.end()
	})
}

// TestBrokenDataPath: a failed update is retried in full.
func TestBrokenDataPath(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()
		s.table.broken = errors.New("the maps are gone")
		s.report("198.51.100.11", false)
		s.report("198.51.100.12", false)

		snapshot, err := s.daemon.Snapshot(t.Context())
		if err != nil || snapshot.DataPathError != "the maps are gone" || !snapshot.Frozen() {
			t.Errorf("the snapshot says %q, %v", snapshot.DataPathError, err)
		}

		s.table.broken = nil
		s.sleep(minRetryDelay + 2*tickInterval)
		s.wants("when it works again", "TCP 192.0.2.1:80 wrr:\nTCP 192.0.2.2:80 wrr:")
		s.end()
	})
}

// TestDataPathGone: services that were removed from the data path are restored.
func TestDataPathGone(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()
		s.report("198.51.100.12", false)
		s.table.services = nil
		s.sleep(verifyInterval + 2*tickInterval)
		s.wants("later", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=1")
		s.end()
	})
}

func TestOverride(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()
		s.reported = nil

		hour := time.Now().Add(time.Hour)
		ids, err := s.director.Override(t.Context(), status.ServerQuery{RealServer: "198.51.100.11"}, status.Cause{}, func(o status.Override) status.Override {
			o.Disabled = true
			o.Reason = "noon"
			o.Until = hour
			return o
		})
		if err != nil || len(ids) != 2 {
			t.Errorf("set: %v, %v", ids, err)
		}

		s.wants("disabled", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=0")
		s.end()
		s.run()
		s.wants("after a restart", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=0")

		_, err = s.director.Override(t.Context(), status.ServerQuery{VirtualServer: "192.0.2.1:80", RealServer: "198.51.100.11:80"}, status.Cause{}, func(status.Override) status.Override { return status.Override{} })
		if err != nil {
			t.Error(err)
		}

		s.wants("cleared in one", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=0")
		s.sleep(time.Hour + 2*tickInterval)
		s.wants("when its time is up", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.11:80=1")
		if _, err := s.director.Override(t.Context(), status.ServerQuery{RealServer: "198.51.100.99"}, status.Cause{}, func(o status.Override) status.Override { return o }); !errors.Is(err, status.ErrNoServer) {
			t.Errorf("a server that is not there: %v", err)
		}

		s.end()
	})
}

// TestWeightInSlowStart: a recovered server regains its weight in steps.
func TestWeightInSlowStart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11)
		vs.RealServers[0].Destination.Weight = 100
		vs.RealServers[0].SlowStart = 10 * time.Second

		s := newScene(t, vs)
		s.run()
		s.wants("at the start", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=100")
		s.report("198.51.100.11", false)
		s.report("198.51.100.11", true)
		s.wants("it came back", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1")
		s.sleep(5*time.Second + tickInterval/2)
		s.wants("half-way", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=50")
		s.sleep(6 * time.Second)
		s.wants("at its end", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=100")
		s.end()
	})
}

// TestMassFailure: when all servers fail at once, they stay in their pools.
func TestMassFailure(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12, 13))
		s.config.Drover.MassFailureGuard = 60
		s.run()
		s.reported = nil
		s.report("198.51.100.11", false)
		s.wants("one failed", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.13:80=1")
		s.report("198.51.100.12", false)
		s.report("198.51.100.13", false)
		s.wants("all failed", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.13:80=1 198.51.100.11:80=1")
		s.sleep(time.Minute)
		s.report("198.51.100.11", true)
		s.report("198.51.100.12", true)
		s.wants("two came back", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.13:80=1 198.51.100.11:80=1")
		s.sleep(15 * time.Second)
		s.wants("the third does not", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.11:80=1")
		s.end()
	})
}

func TestRemovedGuardHoldsNoLonger(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12, 13))
		s.config.Drover.MassFailureGuard = 60
		s.run()
		s.report("198.51.100.11", false)
		s.report("198.51.100.12", false)

		holds := func() bool { return must.Get(s.daemon.Snapshot(t.Context())).Holding }
		if !holds() {
			t.Fatal("the guard does not hold")
		}

		unguarded := *s.config
		unguarded.Drover.MassFailureGuard = 0
		s.reported = nil
		s.director.Set(&unguarded)

		s.wants("without the guard", "TCP 192.0.2.1:80 wrr: 198.51.100.13:80=1")
		if holds() {
			t.Error("the status says that the removed guard holds")
		}

		const released = "The mass failure guard is turned off: the pools follow the health checks"
		if !slices.ContainsFunc(s.reported, func(e status.Event) bool { return e.Message == released }) {
			t.Errorf("no event says %q: %v", released, s.reported)
		}

		s.end()
	})
}

// TestSuspend: with ha_suspend, servers are checked only while the VIP is on this host, unless another pool shares the
// check. Suspended servers keep their state.
func TestSuspend(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		suspended := virtual(1, 11, 12)
		suspended.HASuspend = true
		s := newScene(t, suspended, virtual(2, 12))
		s.here = map[netip.Addr]bool{netip.MustParseAddr("192.0.2.1"): true}
		s.run()

		asked := func(when string, want int) {
			t.Helper()

			s.sleep(2 * time.Second)
			var got int
			must.NoError(t, s.director.do(t.Context(), func() { got = len(s.director.checks.States()) }))
			if got != want {
				t.Errorf("%s: %d checks are asked, want %d", when, got, want)
			}
		}

		asked("with the address", 2)
		s.report("198.51.100.11", false)
		s.here = nil
		asked("without it", 1)
		s.wants("without it", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.12:80=1")
		s.here = map[netip.Addr]bool{netip.MustParseAddr("192.0.2.1"): true}
		asked("with it again", 2)
		s.wants("with it again", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.12:80=1")
		s.end()
	})
}

func TestFlushOnStop(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11))
		s.config.Global.FlushOnStop = config.FlushServers
		s.run()
		s.end()
		s.wants("after the end", "")
	})
}

func TestDrainIsRemembered(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		defer s.end()

		var was []string
		for _, step := range []struct{ drain, disabled bool }{{true, true}, {false, false}, {false, true}, {false, false}} {
			_, err := s.director.Override(t.Context(), status.ServerQuery{RealServer: "198.51.100.11"}, status.Cause{Drain: step.drain}, func(o status.Override) status.Override {
				was = append(was, o.LogText())
				o.Disabled = step.disabled
				return o
			})
			must.NoError(t, err)
		}

		if was[1] != "drained" || was[3] != "disabled" {
			t.Errorf("got %q", was)
		}
	})
}
