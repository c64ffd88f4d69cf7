package pools

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestDownSinceIsNotTheSwitchover(t *testing.T) {
	switchover := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	now := switchover
	d := &Director{options: Options{Now: func() time.Time { return now }}}
	for _, step := range []struct {
		name           string
		alive, standby bool
		hours          time.Duration // after the switchover
	}{
		{"it stands by", false, true, 0}, {"it fails", false, false, 1}, {"it stays down", false, false, 1}, {"it serves", true, false, 0},
	} {
		now = now.Add(time.Hour)
		pools := []status.VirtualStatus{{Servers: []status.ServerStatus{{Alive: step.alive, Standby: step.standby, Since: switchover}}}}
		d.dateFailures(pools)
		if got := pools[0].Servers[0].Since.Sub(switchover); got != step.hours*time.Hour {
			t.Errorf("%s: since is %v after the switchover, want %d hours", step.name, got, step.hours)
		}
	}
}

func TestDisabledDatabases(t *testing.T) {
	vs := databases(checker.Role{})
	replica := &vs.RealServers[1]
	replica.Checks[0].Addr = netip.MustParseAddrPort("203.0.113.12:3306") // connect_ip
	replica.Checks = append(replica.Checks, checker.Check{Kind: checker.KindPing})

	for name, c := range map[string]struct {
		override pool.Override
		fails    bool
		want     string
	}{
		"enabled":  {want: "[]"},
		"disabled": {pool.Override{Disabled: true}, false, "[203.0.113.12]"},
		"weight 0": {pool.Override{Weight: new(int32)}, false, "[203.0.113.12]"},
		"no ping":  {fails: true, want: "[203.0.113.12]"},
	} {
		p := poolState{vs: &vs}
		p.state, _ = pool.Next(&vs, pool.NewState(&vs), []pool.Verdict{{}, {Alive: !c.fails, Override: c.override}})
		if got := fmt.Sprint(p.disabledDatabases()); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
