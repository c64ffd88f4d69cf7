// Package examiner is the part of a director that looks at what its clients get. It runs the doctor's checks about once
// a second, and passes their problems to the verdict.
package examiner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Part keeps a doctor.Watch running.
type Part struct {
	host     daemon.DirectorHost
	vrrpOnly bool
	changed  func()
	config   atomic.Pointer[config.Config]
	last     atomic.Pointer[doctor.Result]
}

// New returns the part. With vrrpOnly, it leaves the data path alone. It calls changed when it has
// found other problems.
func New(host daemon.DirectorHost, vrrpOnly bool, changed func()) *Part {
	return &Part{host: host, vrrpOnly: vrrpOnly, changed: changed}
}

// Set records the configuration for the next poll.
func (p *Part) Set(c *config.Config) { p.config.Store(c) }

// SetServers implements daemon.ServerSetter.
func (p *Part) SetServers(c *config.Config) { p.Set(c) }

// Run polls until ctx ends. Where polls are slow it makes fewer, so that they take at most a tenth of one CPU.
func (p *Part) Run(ctx context.Context) error {
	defer p.last.Store(nil)

	facts := &source{Part: p}
	watch := doctor.NewWatch(facts)
	blind := ""
	defer watch.Close()

	for pause := time.Second; sleep.For(ctx, pause) == nil; {
		c := p.config.Load()
		if c == nil {
			continue
		}

		began := time.Now()
		result, err := watch.Poll(ctx, c.Drover.NoProbes)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			result.Blind = err
		}

		if text := fmt.Sprint(result.Blind); result.Blind != nil && text != blind {
			p.host.Log.Warn("can't examine all that clients get: the verdict may miss problems", "error", result.Blind)
			blind = text
		}

		last := p.last.Swap(&result)
		if last == nil || !slices.EqualFunc(last.Problems, result.Problems, sameProblem) {
			p.changed()
		}

		pause = max(time.Until(sleep.Next(began, result.Interval)), 10*(result.Work-facts.waited))
	}

	return nil
}

func sameProblem(a, b status.Problem) bool { return a.Code == b.Code && a.What == b.What } //nolint:gocritic // for EqualFunc

// Status returns a status.Section that adds the last poll's problems to the snapshot.
func (p *Part) Status() any {
	last := p.last.Load()
	return status.Section(func(s *status.Snapshot) {
		s.Clients = status.ClientsNone
		if last != nil {
			s.Clients = cmp.Or(last.Clients, s.Clients)
			s.RestsOn = last.Bases.WithRequests(s.ClientChecks, s.At)
			s.Diagnosis = last.Problems
			s.Acquitted = last.Acquitted
		}
	})
}

// A source adds what the director knows to the data path's state.
type source struct {
	*Part
	doctor.DataPath
	waited time.Duration // for the last snapshot, which is no work of ours: a slow reload holds it up
}

func (s *source) Read(ctx context.Context) (*doctor.Director, error) {
	d := &doctor.Director{}
	if !s.vrrpOnly {
		loaded, err := s.DataPath.Read(ctx)
		if err == nil {
			d = loaded
		} else if !errors.Is(err, datapath.ErrNotLoaded) {
			return nil, err
		}
	}

	began := time.Now()
	snapshot, err := s.host.Snapshot(ctx)
	s.waited = time.Since(began)
	if err != nil {
		return nil, fmt.Errorf("take a snapshot: %w", err)
	}

	d.Config = s.config.Load()
	d.Routers = snapshot.VRRP
	d.Pools = snapshot.VirtualServers
	d.SetMachines(snapshot)

	return d, nil
}
