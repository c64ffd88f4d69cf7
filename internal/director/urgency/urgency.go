// Package urgency applies vrrp_priority, vrrp_rt_priority, vrrp_no_swap and their kin to the
// director's process. A setting that the kernel refuses shows in the status, and the director runs
// without it.
package urgency

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/priority"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A real-time director that is busy would starve the host, including the kernel's threads that
// forward packets. So after a second in which it has used over half a CPU, it runs at busyNice
// until it has been calm for calmSeconds.
const (
	busyNice    = -10
	calmSeconds = 10
)

// A Part keeps the process at the configured priority. It is a vital part, so that VRRP has that
// priority from its start.
type Part struct {
	log        *slog.Logger
	setLevel   func(priority.Level) error
	lockMemory func(bool) error
	cpuTime    func() time.Duration
	changed    chan struct{}

	mu      sync.Mutex // protects what follows
	wanted  priority.Level
	level   priority.Level // in effect
	locked  bool
	refused []daemon.PartStatus // since the last Set
	waiting int                 // calm seconds until the real-time priority returns
}

// New returns a Part for this process.
func New(log *slog.Logger) *Part {
	return &Part{
		log:        log,
		setLevel:   priority.Set,
		lockMemory: priority.LockMemory,
		cpuTime:    cpuTime,
		changed:    make(chan struct{}, 1),
	}
}

func cpuTime() time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &used) // every kernel has this clock
	return time.Duration(used.Nano())
}

// Set applies a configuration.
func (p *Part) Set(c *config.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := &c.Global.Process
	p.refused = nil

	if s.NoSwap != p.locked {
		if err := p.lockMemory(s.NoSwap); err != nil {
			p.refuse("no_swap", err)
		} else {
			p.locked = s.NoSwap
		}
	}

	p.wanted = priority.Level{Nice: s.Nice, RealTime: s.RealTime}
	p.apply()

	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// apply sets the level that is due. It gives up a refused setting until the next reload.
func (p *Part) apply() {
	due := p.wanted
	if due.RealTime > 0 && p.waiting > 0 {
		due = priority.Level{Nice: min(due.Nice, busyNice)}
	}
	if due == p.level {
		return
	}

	switch err := p.setLevel(due); {
	case err == nil:
		p.level = due
	case due.RealTime > 0:
		p.refuse("rt_priority", err)
		p.wanted.RealTime = 0
		p.apply()
	case due.Nice < 0:
		p.refuse("priority", err)
		p.wanted = priority.Level{}
		p.apply()
	}
}

// Run watches the CPU time while a real-time priority is configured, until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	for {
		var tick <-chan time.Time

		p.mu.Lock()
		if p.wanted.RealTime > 0 {
			tick = sleep.Tick(time.Second)
		}
		p.mu.Unlock()

		before := p.cpuTime()
		select {
		case <-ctx.Done():
			return nil
		case <-p.changed:
		case <-tick:
			p.observe(p.cpuTime()-before > time.Second/2)
		}
	}
}

func (p *Part) observe(busy bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	switch {
	case busy && p.waiting == 0:
		p.log.Info("the director is busy: it gives up its real-time priority until it is calm")
		fallthrough
	case busy:
		p.waiting = calmSeconds
	case p.waiting > 0:
		p.waiting--
	}

	p.apply()
}

func (p *Part) refuse(setting string, err error) {
	p.log.Warn("can't apply "+setting+": the director runs without it", "error", err)
	p.refused = append(p.refused, daemon.PartStatus{
		Name:  setting,
		State: "failed",
		Error: err.Error(),
		Since: time.Now(),
	})
}

// Status returns a section that shows each refused setting as a failed part.
func (p *Part) Status() any {
	p.mu.Lock()
	defer p.mu.Unlock()

	refused := p.refused
	return status.Section(func(s *status.Snapshot) { s.Parts = append(s.Parts, refused...) })
}
