package failover

import (
	"context"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/script"
)

// A scriptState is the health of a vrrp_script, with its counter for rise and fall.
type scriptState struct {
	healthy bool
	unknown bool // it has not run yet
	running int  // its runs at this moment; at a reload, two can overlap
	streak  int  // consecutive results that contradict healthy
	why     string
}

// setScripts keeps the states of the scripts that are still tracked, and adds the new scripts.
// init_fail applies only when the director starts: a reload that adds a script must not cost a
// MASTER its VIPs.
func (t *trackers) setScripts() {
	before := t.scripts
	isReload := before != nil
	t.scripts = map[string]*scriptState{}

	used := t.used(func(track *vrrpconf.Track) []vrrpconf.Tracked { return track.Scripts })
	for _, s := range t.config.VRRP.Scripts {
		if !used[s.Name] {
			continue
		}

		state := before[s.Name]
		if state == nil {
			state = &scriptState{unknown: !s.InitFail || isReload, why: "it has not run yet"}
		}
		t.scripts[s.Name] = state
	}
}

// runScripts runs each tracked script at its interval, until ctx ends.
func (t *trackers) runScripts(ctx context.Context, running *sync.WaitGroup) {
	global := t.config.Global
	for _, s := range t.config.VRRP.Scripts {
		if state := t.scripts[s.Name]; state != nil {
			running.Go(func() { t.runScript(ctx, &s, state, &global) })
		}
	}
}

func (t *trackers) runScript(ctx context.Context, s *vrrpconf.TrackScript, state *scriptState, g *config.Global) {
	ticker := time.NewTicker(s.Interval)
	defer ticker.Stop()

	for {
		t.countRun(state, 1)
		t.runScriptOnce(ctx, s, g)
		t.countRun(state, -1)

		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (t *trackers) countRun(state *scriptState, change int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	state.running += change
}

func (t *trackers) runScriptOnce(ctx context.Context, s *vrrpconf.TrackScript, g *config.Global) {
	if s.Script == nil || ctx.Err() != nil {
		return
	}

	healthy, why := tryScript(ctx, s, g)
	if ctx.Err() != nil {
		// We have killed the script, so its result means nothing.
		return
	}

	t.mu.Lock()
	state := t.scripts[s.Name]
	changed := false
	if state != nil {
		changed = state.record(healthy, why, s.Rise, s.Fall)
	}
	t.mu.Unlock()

	if !changed {
		return
	}

	if healthy {
		t.log.Info("VRRP_Script(" + s.Name + ") succeeded")
	} else {
		t.log.Warn("VRRP_Script("+s.Name+") failed", "exit", why)
	}

	// The state is already recorded, so update only has to pass it to the virtual routers.
	t.update(func() {})
}

// tryScript runs a script once, and says how it has ended.
func tryScript(ctx context.Context, s *vrrpconf.TrackScript, g *config.Global) (healthy bool, why string) {
	c := script.Command{Args: s.Script.Command, User: s.Script.User, Group: s.Script.Group, Timeout: s.Timeout}
	if c.User == "" {
		c.User = g.ScriptUser
		c.Group = g.ScriptGroup
	}

	if c.Timeout == 0 {
		c.Timeout = s.Interval
	}

	exit, err := script.Run(ctx, c)
	if err != nil {
		return false, err.Error()
	}

	healthy = exit.Status == 0 && exit.Signal == "" && !exit.TimedOut
	return healthy, exit.String()
}

// record counts a script's result, and reports whether its health has changed. That takes rise
// successes or fall failures in a row, except that the first result always counts.
func (s *scriptState) record(healthy bool, why string, rise, fall int) (changed bool) {
	if s.unknown {
		s.unknown = false
		s.healthy = healthy
		s.why = why
		return true
	}

	if healthy == s.healthy {
		s.streak = 0
		return false
	}

	needed := fall
	if healthy {
		needed = rise
	}

	s.streak++
	if s.streak < needed {
		return false
	}

	s.healthy = healthy
	s.streak = 0
	s.why = why

	return true
}

// failingScripts returns the scripts whose failure lowers an instance's priority.
func (t *trackers) failingScripts(instance string) (failing []status.FailingScript) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.tracks[instance] == nil {
		return nil
	}

	for _, tracked := range t.tracks[instance].Scripts {
		s := t.scripts[tracked.Name]
		fails := s != nil && !s.healthy && !s.unknown
		lowersPriority := tracked.Weight != 0 && !tracked.Reverse
		if fails && lowersPriority {
			failing = append(failing, status.FailingScript{Name: tracked.Name, Weight: tracked.Weight, Reason: s.why})
		}
	}

	return failing
}
