package pools

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func databases(role checker.Role) config.VirtualServer {
	vs := virtual(1, 11, 12)
	for i := range vs.RealServers {
		rs := &vs.RealServers[i]
		c := &rs.Checks[0]
		c.Kind = checker.KindDialog
		c.Misc = nil
		c.Dialog = &checker.Dialog{Protocol: "mysql", Role: &role}
		c.StartDown = true
		rs.Inhibit = true
	}

	return vs
}

// hold injects a result with which a server stays up, but takes no new connections.
func (s *scene) hold(server string) {
	for key := range s.director.byCheck {
		if strings.Contains(string(key), server) {
			state := checker.State{Up: true, HasRun: true, Last: checker.Result{OK: true, Holds: true}}
			s.director.report(checker.Report{Key: key, State: state, Changed: true})
		}
	}

	synctest.Wait()
}

func (s *scene) wantsWait(when, weights string, waits bool) {
	s.t.Helper()
	s.wants(when, "TCP 192.0.2.1:80 wrr: 198.51.100.11:80="+weights[:1]+" 198.51.100.12:80="+weights[1:])
	if got := s.table.services[0].Flags&lvs.Waits != 0; got != waits {
		s.t.Errorf("%s: new connections wait: %t", when, got)
	}
}

func TestWaitForPrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, databases(checker.Role{Writer: true}))
		s.run()
		defer s.end()

		s.wantsWait("before the first check", "00", true)
		s.report("100.11", true)
		s.wantsWait("with a primary", "10", false)
		s.reported = nil
		s.hold("100.11")
		s.wantsWait("during a hold", "00", true)
		s.wantsEvents("during a hold")
		s.report("100.11", false)
		s.wantsWait("between the primaries", "00", true)
		s.report("100.12", true)
		s.wantsWait("after the move", "01", false)

		s.sleep(time.Hour)
		s.report("100.12", false)
		s.sleep(checker.DefaultMaxWait - time.Second)
		s.wantsWait("before max_wait", "00", true)
		s.sleep(2 * time.Second)
		s.wantsWait("after max_wait", "00", false)
	})
}

func TestNoWait(t *testing.T) {
	for name, role := range map[string]checker.Role{"readers": {}, "max_wait 0": {Writer: true, MaxWait: new(time.Duration)}} {
		synctest.Test(t, func(t *testing.T) {
			s := newScene(t, databases(role))
			s.run()
			defer s.end()
			s.wantsWait(name, "00", false)
		})
	}
}

func TestHoldIsConfirmedOnlyWhenApplied(t *testing.T) {
	for name, c := range map[string]struct {
		waits   bool
		err     error
		refused []status.LeftOut
		want    []checker.Key
	}{
		"applied":                {waits: true, want: []checker.Key{"primary"}},
		"connections don't wait": {},
		"the data path fails":    {waits: true, err: errors.New("no memory")},
		"a change is refused":    {waits: true, refused: []status.LeftOut{{}}},
	} {
		d := &Director{dataPathErr: c.err, checkStates: map[checker.Key]checker.State{"primary": {Last: checker.Result{Holds: true}}}}
		p := &poolState{waits: c.waits, refused: c.refused, checks: [][]checker.Key{{"replica"}, {"primary"}}}
		if got := d.appliedHolds(p); !slices.Equal(got, c.want) {
			t.Errorf("%s: confirms %q, want %q", name, got, c.want)
		}
	}
}
