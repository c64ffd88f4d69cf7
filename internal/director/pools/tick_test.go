package pools

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

func TestHasTimedWork(t *testing.T) {
	t.Parallel()

	override := func(o status.Override) func(*Director) {
		return func(d *Director) { d.overrides = map[status.ServerID]overrideEntry{{}: {Override: o}} }
	}

	for name, c := range map[string]struct {
		change func(*Director)
		want   bool
	}{
		"calm":                    {func(*Director) {}, false},
		"an override for good":    {override(status.Override{Disabled: true}), false},
		"a cleared override":      {override(status.Override{Until: time.Now()}), false},
		"an override with an end": {override(status.Override{Disabled: true, Until: time.Now()}), true},
		"unsaved state":           {func(d *Director) { d.unsaved = true }, true},
		"a failed update":         {func(d *Director) { d.dataPathErr = errors.New("locked") }, true},
		"slow start":              {func(d *Director) { d.pools[0].ramping = true }, true},
		"ha_suspend":              {func(d *Director) { d.pools[0].vs.HASuspend = true }, true},
	} {
		d := &Director{pools: []*poolState{{vs: &config.VirtualServer{}}}}
		c.change(d)

		if got := d.hasTimedWork(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// TestOverrideEndsInTime: work that comes between two slow ticks is done at the next second.
func TestOverrideEndsInTime(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11))
		s.run()
		s.sleep(time.Minute + 100*time.Millisecond)

		must.Get(s.director.Override(t.Context(), status.ServerQuery{RealServer: "198.51.100.11"}, status.Cause{},
			func(status.Override) status.Override {
				return status.Override{Disabled: true, Until: time.Now().Add(500 * time.Millisecond)}
			}))
		s.wants("at first", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0")

		s.sleep(tickInterval)
		s.wants("a second later", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1")
		s.end()
	})
}
