package director

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/lvs"
)

// CanServe returns an error if c has virtual servers and this kernel can't run the data path that the director would
// use. The director must not start then, or it would claim VIPs that it can't serve. flag is --data-path.
func CanServe(c *config.Config, flag active.Kind, getenv func(string) string) error {
	if len(c.VirtualServers) == 0 {
		return nil
	}

	state, err := stateFile(getenv("STATE_DIRECTORY"))
	if err != nil {
		return err
	}

	choice, err := active.Choose(preferenceOf(c, flag, hasRun(state)))
	if err != nil {
		return err
	}

	return active.Check(choice)
}

// hasRun reports whether a director has left a state file here. Without a record of its data path, that was BPF.
func hasRun(state pools.Store) bool {
	older, _ := filepath.Glob(state.LegacyGlob) // the pattern is valid or empty
	return slices.ContainsFunc(slices.Concat([]string{state.Path}, state.LegacyPaths, older), func(path string) bool {
		return !modTime(path).IsZero()
	})
}

func preferenceOf(c *config.Config, flag active.Kind, hasRun bool) active.Preference {
	w := active.Preference{Kind: cmp.Or(flag, active.Kind(c.Drover.DataPath))}
	for i := 0; i < len(c.VirtualServers) && !hasRun; i++ {
		w.Adopt = append(w.Adopt, c.VirtualServers[i].Services...)
	}
	return w
}

// A chooser is the part that decides which data path the director loads, and reports which one runs.
type chooser struct {
	log    *slog.Logger
	flag   active.Kind
	hasRun bool

	mu         sync.Mutex // protects what follows
	preference active.Preference
	running    active.Choice // as last seen
}

func newChooser(log *slog.Logger, flag active.Kind, state pools.Store) *chooser {
	return &chooser{log: log, flag: flag, hasRun: hasRun(state)}
}

// Set logs the choice when it is first made. A preference for another data path than the running
// one waits for the next boot.
func (p *chooser) Set(c *config.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.preference = preferenceOf(c, p.flag, p.hasRun)
	if len(c.VirtualServers) == 0 {
		return
	}

	choice, err := p.chooseLocked()
	if err != nil {
		return // the pools report it
	}

	if p.running.Kind == active.Auto {
		p.running = choice
		p.log.Info("the data path is "+choice.Kind.Name(), "because", choice.Why)
	}

	if want := p.preference.Kind; want == active.Auto || want == choice.Kind {
		err = active.Keep()
	} else {
		p.log.Warn("another data path is running than the one asked for: it stays until the next boot, or drover datapath unload",
			"running", choice.Kind, "asked", want)
		err = active.Prefer(want)
	}

	if err != nil {
		p.log.Warn("can't record the data path for the next boot", "error", err)
	}
}

func (p *chooser) choose() (active.Choice, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.chooseLocked()
}

func (p *chooser) chooseLocked() (active.Choice, error) {
	p.preference.Earlier = p.running
	c, err := active.Choose(p.preference)
	if c.Kind == p.running.Kind { // keep the first reason
		c = p.running
	}
	return c, err
}

// notice records which data path runs. Call it only while one is loaded.
func (p *chooser) notice() {
	now := active.Current()

	p.mu.Lock()
	defer p.mu.Unlock()

	if now.Kind != p.running.Kind {
		p.running = now
		p.log.Info("the data path is "+now.Kind.Name(), "because", now.Why)
	}
}

// inherited implements pools.Options.Inherited.
func (p *chooser) inherited() ([]lvs.ServiceState, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return active.Inherited(p.running.Kind)
}

// Run only waits until ctx ends.
func (*chooser) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Status adds the data path to the snapshot.
func (p *chooser) Status() any {
	p.mu.Lock()
	defer p.mu.Unlock()

	running := p.running
	return status.Section(func(s *status.Snapshot) {
		s.DataPath = status.DataPath{Kind: string(running.Kind), Why: running.Why}
	})
}
