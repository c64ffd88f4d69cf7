package pools

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A probedScene has one virtual server with quick_probe, whose reports and connects come from the test.
type probedScene struct {
	*scene
	reports chan lvs.Suspect
	answers sync.Map // a checker.Outcome by address; by default it is accepted
}

func newProbedScene(t *testing.T, edit func(*config.RealServer), servers ...int) *probedScene {
	vs := virtual(1, servers...)
	vs.Template.Flags = lvs.QuickProbe

	for i := range vs.RealServers {
		vs.RealServers[i].Checks = nil
		edit(&vs.RealServers[i])
	}

	s := &probedScene{scene: newScene(t, vs), reports: make(chan lvs.Suspect)}
	s.suspects = func(ctx context.Context, f func(lvs.Suspect)) error {
		for {
			select {
			case r := <-s.reports:
				f(r)
			case <-ctx.Done():
				return nil
			}
		}
	}

	s.connect = func(_ context.Context, to checker.Endpoint, _ time.Duration) (checker.Outcome, string) {
		o, _ := s.answers.LoadOrStore(to.Addr, checker.Accepted)
		return o.(checker.Outcome), "it is " + string(o.(checker.Outcome))
	}

	s.run()
	s.sleep(time.Second)
	return s
}

// suspect sets a server's answer, and has the data path report it.
func (s *probedScene) suspect(server int, answer checker.Outcome) {
	addr := netip.MustParseAddrPort(fmt.Sprintf("198.51.100.%d:80", server))
	s.answers.Store(addr, answer)
	s.reports <- lvs.Suspect{Service: s.config.VirtualServers[0].Services[0], Server: addr}
	s.sleep(0)
}

const probedPool = "TCP 192.0.2.1:80 wrr:"

func TestQuickProbeRemoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newProbedScene(t, func(*config.RealServer) {}, 11, 12)
		defer s.end()

		s.suspect(11, checker.Accepted)
		s.wants("a report alone", probedPool+" 198.51.100.11:80=1 198.51.100.12:80=1")
		s.reported = nil
		s.suspect(12, checker.Refused)
		s.wants("refused", probedPool+" 198.51.100.11:80=1 198.51.100.12:80=0")

		var snapshot status.Snapshot
		s.director.Status().(status.Section)(&snapshot)

		const why = "quick probe: it is refused"
		rs := snapshot.VirtualServers[0].Servers[1]
		if rs.Alive || rs.Standby || rs.Reason != why || !rs.Since.Equal(time.Now()) {
			t.Errorf("status %+v, want it down since now, for %q", rs, why)
		}
		if len(s.reported) != 1 || s.reported[0].Reason != why || s.reported[0].Standby {
			t.Errorf("events %+v, want one for %q", s.reported, why)
		}

		s.wantsEvents("refused", "Removing service [198.51.100.12]:tcp:80 from VS [192.0.2.1]:tcp:80")
		s.director.Set(s.config)
		s.sleep(time.Minute)
		s.wantsEvents("a reload")
		s.suspect(12, checker.Accepted)
		s.sleep(time.Second)
		s.wantsEvents("it listens again", "Adding service [198.51.100.12]:tcp:80 to VS [192.0.2.1]:tcp:80")

		back := time.Now()
		s.sleep(time.Minute)
		s.director.Set(s.config)
		s.sleep(0)
		s.director.Status().(status.Section)(&snapshot)
		if rs := snapshot.VirtualServers[0].Servers[1]; !rs.Alive || back.Sub(rs.Since).Abs() > time.Second {
			t.Errorf("up %t since %v, want it up since its return at %v", rs.Alive, rs.Since, back)
		}

		s.suspect(12, checker.Silent)
		s.sleep(time.Second)
		s.suspect(11, checker.Silent)
		s.wants("both are silent", probedPool+" 198.51.100.11:80=1 198.51.100.12:80=0")

		vs := s.config.VirtualServers[0]
		vs.Template.Flags = 0
		s.director.Set(&config.Config{VirtualServers: []config.VirtualServer{vs}})
		s.wants("without the keyword", probedPool+" 198.51.100.11:80=1 198.51.100.12:80=1")
	})
}

// Prometheus's increase() misses the first step of a counter that was absent before.
func TestQuickProbeCountersStartAtZero(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newProbedScene(t, func(*config.RealServer) {}, 11)
		defer s.end()

		series := make(chan prometheus.Metric, 100)
		s.director.Collect(series)
		if n := len(series); n != 6 {
			t.Errorf("%d series before the first report, want 2 causes and 4 results", n)
		}
	})
}

func TestQuickProbeWaitsForChecks(t *testing.T) {
	file := filepath.Join(t.TempDir(), "health")
	if err := os.WriteFile(file, []byte("0\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		s := newProbedScene(t, func(rs *config.RealServer) {
			rs.Inhibit = true
			rs.Checks = []checker.Check{{Kind: checker.KindFile, File: &checker.File{Path: file}, Timing: checker.Timing{Delay: 6 * time.Second}}}
		}, 11, 12)
		defer s.end()

		const out = probedPool + " 198.51.100.11:80=1 198.51.100.12:80=0"
		s.suspect(12, checker.Refused)
		if d := s.table.services[0].Destinations; !d[0].Failed || d[1].Failed {
			t.Errorf("servers %+v, want only the second marked as failed", d)
		}

		s.suspect(12, checker.Accepted)
		s.sleep(4 * time.Second)
		s.wants("before its check", out)
		s.sleep(3 * time.Second)
		s.wants("after its check", probedPool+" 198.51.100.11:80=1 198.51.100.12:80=1")
		s.suspect(12, checker.Refused)
		s.sleep(time.Minute)
		s.wants("a check that does not see the port", out)
	})
}

func TestProbeEndpoint(t *testing.T) {
	at := func(kind checker.Kind, addr string) checker.Check {
		return checker.Check{Kind: kind, Endpoint: checker.Endpoint{Addr: netip.MustParseAddrPort(addr)}}
	}
	dialog := func(protocol string) checker.Check {
		return checker.Check{Kind: checker.KindDialog, Dialog: &checker.Dialog{Protocol: protocol}}
	}

	const own, health = "198.51.100.11:80", "198.51.100.11:8081"
	for _, row := range []struct {
		name   string
		way    lvs.Forwarding
		checks []checker.Check
		want   string
	}{
		{"no check", lvs.DirectRoute, nil, own + " false"},
		{"ping", lvs.DirectRoute, []checker.Check{at(checker.KindPing, own)}, own + " false"},
		{"DR, another port", lvs.DirectRoute, []checker.Check{at(checker.KindHTTP, health)}, health + " true"},
		{"NAT, another port", lvs.Masquerade, []checker.Check{at(checker.KindHTTP, health)}, own + " false"},
		{"both ports", lvs.DirectRoute, []checker.Check{at(checker.KindHTTP, health), at(checker.KindTCP, own)}, own + " true"},
		{"MySQL", lvs.DirectRoute, []checker.Check{at(checker.KindTCP, own), dialog("mysql")}, "invalid AddrPort false"},
		{"Redis", lvs.DirectRoute, []checker.Check{dialog("redis")}, own + " false"},
	} {
		vs := virtual(1, 11)
		rs := &vs.RealServers[0]
		vs.Template.Flags = lvs.QuickProbe
		rs.Destination.Forwarding = row.way
		rs.Checks = row.checks
		if to, checked := probeEndpoint(&vs, rs); fmt.Sprint(to.Addr, checked) != row.want {
			t.Errorf("%s: %v %t, want %s", row.name, to.Addr, checked, row.want)
		}
	}
}
