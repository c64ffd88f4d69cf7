package pools

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// wantsNotified compares the events that run scripts and go to the FIFOs, since the last call.
func (s *scene) wantsNotified(when string, want ...string) {
	s.t.Helper()

	var got []string
	for _, e := range s.reported {
		switch e.Kind {
		case status.KindServer:
			got = append(got, fmt.Sprint(e.Origin.Real.Destination.Addr, " of ", e.Origin.Virtual.Services[0].Addr, " ", e.State))
		case status.KindVirtual:
			got = append(got, fmt.Sprint(e.Origin.Virtual.Services[0].Addr, " ", e.State))
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("%s: notifications (-want +got):\n%s", when, diff)
	}

	s.reported = nil
}

func (s *scene) reload(virtuals ...config.VirtualServer) {
	s.t.Helper()
	s.config = &config.Config{File: "test.conf", VirtualServers: virtuals}
	if err := s.daemon.Reload(s.t.Context(), status.Cause{}); err != nil {
		s.t.Error(err)
	}
}

// TestRemovalNotifies: what a reload removes goes down first, unless it is down already.
func TestRemovalNotifies(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12, 13), virtual(2, 11, 12), virtual(3, 12))
		s.run()
		s.report("198.51.100.12", false)
		s.reported = nil
		s.reload(virtual(1, 11), virtual(4, 11))
		s.wantsNotified("after the reload",
			"198.51.100.13:80 of 192.0.2.1:80 DOWN", "198.51.100.11:80 of 192.0.2.2:80 DOWN", "192.0.2.2:80 DOWN", "192.0.2.4:80 UP")
		s.end()
	})
}

// TestAlphaNotifies: a pool that starts with its sorry server is down, and so is a server that fails its first check.
func TestAlphaNotifies(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		alpha := func(retry int) config.VirtualServer {
			vs := virtual(1, 11, 12)
			first := &vs.RealServers[0]
			vs.Sorry = &virtual(1, 19).RealServers[0]
			first.Checks[0].StartDown = true
			vs.RealServers[1].Checks[0].StartDown = true
			first.Checks = append(first.Checks, first.Checks[0])
			first.Checks[1].Retry = retry

			return vs
		}

		s := newScene(t, alpha(1))
		s.run()
		s.wantsNotified("at the start", "192.0.2.1:80 DOWN")
		s.report("198.51.100.11", false)
		s.wantsNotified("both checks of a server fail", "198.51.100.11:80 of 192.0.2.1:80 DOWN")
		s.report("198.51.100.11", false)
		s.reload(alpha(2))
		s.report("198.51.100.11", false)
		s.wantsNotified("they fail again, also after a reload that changes one")
		s.report("198.51.100.12", true)
		s.wantsNotified("the other answers", "198.51.100.12:80 of 192.0.2.1:80 UP", "192.0.2.1:80 UP")
		s.end()
	})
}

// TestKnownResultsNotify: a reload adds servers whose checks already run for another virtual server.
func TestKnownResultsNotify(t *testing.T) {
	t.Parallel()

	const up, down, quorum = "198.51.100.11:80 of 192.0.2.2:80 UP", "198.51.100.12:80 of 192.0.2.2:80 DOWN", "192.0.2.2:80 UP"
	for alpha, want := range map[bool][]string{true: {down, up, quorum}, false: {down, quorum}} {
		synctest.Test(t, func(t *testing.T) {
			first := virtual(1, 11, 12, 13)
			second := virtual(2, 11, 12, 13)
			for i := range first.RealServers {
				first.RealServers[i].Checks[0].StartDown = alpha
				second.RealServers[i].Checks[0].StartDown = alpha
			}

			s := newScene(t, first)
			s.run()
			s.report("198.51.100.11", true)
			s.report("198.51.100.12", false)
			s.reported = nil
			s.reload(first, second)
			s.wantsNotified("after the reload", want...)
			s.report("198.51.100.12", false)
			s.reload(first, second)
			s.wantsNotified("after another failure and reload")
			s.report("198.51.100.13", false)
			s.wantsNotified("a first result", "198.51.100.13:80 of 192.0.2.1:80 DOWN", "198.51.100.13:80 of 192.0.2.2:80 DOWN")
			s.end()
		})
	}
}

// TestAddedServerKeepsItsWeight: a server that a reload adds has had no other weight, whatever its known check says.
func TestAddedServerKeepsItsWeight(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11))
		s.run()
		s.report("198.51.100.12", false)
		s.reported = nil

		s.reload(virtual(1, 11, 12), virtual(2, 11, 12))
		s.wantsEvents("after the reload",
			"Not adding service [198.51.100.12]:tcp:80 to VS [192.0.2.2]:tcp:80",
			"The configuration is in force: 2 virtual servers, 0 new, 0 gone")
		s.end()
	})
}

// TestWeightOfFailedServer: as in keepalived, the message says that the server is out of its pool.
func TestWeightOfFailedServer(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		s.report("198.51.100.12", false)
		s.reported = nil

		heavier := virtual(1, 11, 12)
		for i := range heavier.RealServers {
			heavier.RealServers[i].Destination.Weight = 5
		}

		s.reload(heavier)
		s.wantsEvents("after the reload",
			"Changing weight from 1 to 5 for active service [198.51.100.11]:tcp:80 of VS [192.0.2.1]:tcp:80",
			"Changing weight from 1 to 5 for inactive service [198.51.100.12]:tcp:80 of VS [192.0.2.1]:tcp:80",
			"The configuration is in force: 1 virtual server, 0 new, 0 gone")
		s.end()
	})
}

// TestOmegaNotifies: at a stop the live servers go down, and the pool does with or without its quorum.
func TestOmegaNotifies(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		serving, lost := virtual(1, 11, 12), virtual(2, 12)
		serving.Omega = true
		lost.Omega = true

		s := newScene(t, serving, lost, virtual(3, 11))
		s.run()
		s.report("198.51.100.12", false)
		s.reported = nil
		s.end()
		s.wantsNotified("at the stop", "198.51.100.11:80 of 192.0.2.1:80 DOWN", "192.0.2.1:80 DOWN", "192.0.2.2:80 DOWN")
	})
}

// TestStartUndoesOmega: a start notifies as up what the stop before it has notified as down, once,
// and only if it is up.
func TestStartUndoesOmega(t *testing.T) {
	t.Parallel()

	const server, up = "198.51.100.11:80 of 192.0.2.1:80 UP", "192.0.2.1:80 UP"
	for name, c := range map[string]struct {
		omega  [2]bool // at the stop and at the start
		quorum [2]int
		want   []string
	}{
		"rs_init_notifies":     {[2]bool{true, true}, [2]int{1, 1}, []string{server, "198.51.100.13:80 of 192.0.2.1:80 UP", up}},
		"omega":                {[2]bool{true, true}, [2]int{1, 1}, []string{server, up}},
		"no omega":             {[2]bool{false, false}, [2]int{1, 1}, nil},
		"omega is removed":     {[2]bool{true, false}, [2]int{1, 1}, []string{server, up}},
		"omega is not stored":  {[2]bool{false, true}, [2]int{1, 1}, []string{server, up}},
		"no quorum":            {[2]bool{true, true}, [2]int{3, 3}, []string{server}},
		"the quorum is gained": {[2]bool{true, true}, [2]int{3, 1}, []string{up, server}},
		"the quorum is lost":   {[2]bool{true, true}, [2]int{1, 3}, []string{"192.0.2.1:80 DOWN", server}},
	} {
		synctest.Test(t, func(t *testing.T) {
			file := func(life int) config.VirtualServer {
				vs := virtual(1, 11, 12, 13) // the last has no alpha
				vs.Omega = c.omega[life]
				vs.Quorum = c.quorum[life]
				vs.RealServers[0].Checks[0].StartDown = true
				vs.RealServers[1].Checks[0].StartDown = true
				return vs
			}

			s := newScene(t, file(0))
			s.run()
			s.report("198.51.100.11", true)
			s.report("198.51.100.12", false)
			s.end()
			s.config = &config.Config{File: "test.conf", VirtualServers: []config.VirtualServer{file(1)}}
			s.config.Global.NotifyAtStart = name == "rs_init_notifies"
			s.run()
			s.wantsNotified(name, c.want...)
			s.end()
		})
	}
}

// TestFileCountsAtOnce: files decide a pool's first state, with or without alpha, and cause no notification.
func TestFileCountsAtOnce(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11, 12, 13)
		folder := t.TempDir()
		for i, row := range []struct {
			number, weight int
			alpha          bool
		}{{1, 0, false}, {0, 0, true}, {3, 2, false}} {
			check := &vs.RealServers[i].Checks[0]
			check.Kind = checker.KindFile
			check.Misc = nil
			check.StartDown = row.alpha
			check.File = &checker.File{Path: filepath.Join(folder, fmt.Sprint(i)), Weight: row.weight}
			if err := os.WriteFile(check.File.Path, fmt.Appendln(nil, row.number), 0o644); err != nil {
				t.Fatal(err)
			}
		}

		s := newScene(t, vs)
		s.run()
		s.wants("at the start", "TCP 192.0.2.1:80 wrr: 198.51.100.12:80=1 198.51.100.13:80=7")
		s.wantsNotified("at the start", "192.0.2.1:80 UP")
		s.end()
	})
}

// TestNotifyAtStart: with rs_init_notifies, each server that starts up is reported once, before its quorum.
func TestNotifyAtStart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11, 12)
		vs.RealServers[1].Checks[0].StartDown = true // alpha
		s := newScene(t, vs)
		s.config.Global.NotifyAtStart = true
		s.run()
		s.wantsNotified("at the start", "198.51.100.11:80 of 192.0.2.1:80 UP", "192.0.2.1:80 UP")
		s.report("100.12", true)
		s.wantsNotified("after the first check", "198.51.100.12:80 of 192.0.2.1:80 UP")
		s.config = &config.Config{Global: s.config.Global, VirtualServers: []config.VirtualServer{virtual(1, 11, 12, 13)}}
		if err := s.daemon.Reload(t.Context(), status.Cause{}); err != nil {
			t.Error(err)
		}

		s.wantsNotified("after a reload", "198.51.100.13:80 of 192.0.2.1:80 UP")
		s.report("100.12", false)
		s.end()
		s.run()
		defer s.end()

		if events, _ := s.daemon.Events(t.Context(), 0, false); len(events) > 0 {
			t.Errorf("the journal has %+v", events)
		}

		s.wantsNotified("after a restart", "198.51.100.11:80 of 192.0.2.1:80 UP", "198.51.100.13:80 of 192.0.2.1:80 UP")
	})
}

// TestAliveInEvents: SNMP's traps have the number of servers that are left.
func TestAliveInEvents(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		before := virtual(1, 11, 12, 13, 14)
		after := virtual(1, 11, 12, 13)
		after.Omega = true

		s := newScene(t, before)
		s.run()
		s.report("198.51.100.12", false)
		s.reload(after)
		s.end()

		var got []int
		for _, e := range s.reported {
			if e.Kind == status.KindServer || e.Kind == status.KindVirtual {
				got = append(got, e.Origin.Alive)
			}
		}

		if diff := cmp.Diff([]int{4, 3, 2, 1, 0, 0}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}
