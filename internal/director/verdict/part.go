package verdict

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// longestInterval is the longest pause between two snapshots.
const longestInterval = 10 * time.Second

// A Part puts the verdict into a director's snapshot. It emits an event for each problem that enters or leaves the
// verdict, and the messages about incidents. Add it to the director after the parts whose status it reads.
type Part struct {
	host   daemon.DirectorHost
	wake   chan struct{}
	alerts atomic.Pointer[status.Alerts] // its Planned and Told

	// Only Run uses these.
	tracker   tracker
	incidents incidents
}

// New returns the director's part that computes the verdict: the list of what is wrong.
func New(host daemon.DirectorHost) *Part { return &Part{host: host, wake: make(chan struct{}, 1)} }

// Wake makes Run take its next snapshot at once.
func (p *Part) Wake() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Set does nothing, because this part has no settings in the configuration.
func (*Part) Set(*config.Config) {}

// Run takes a snapshot every two seconds until ctx ends, and every second while there is a problem. Where snapshots are
// slow it takes fewer, at least one in ten seconds.
func (p *Part) Run(ctx context.Context) error {
	for interval := time.Second; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(interval):
		case <-p.wake:
		}

		began := time.Now()
		s, err := p.host.Snapshot(ctx)
		if err != nil {
			return fmt.Errorf("take a snapshot: %w", err)
		}

		for _, e := range p.eventsOf(s) {
			p.host.Emit(e)
		}

		tick := sleep.SlowUnless(len(s.Verdict.Problems) > 0, time.Second)
		interval = sleep.Paced(tick, min(20*time.Since(began), longestInterval))
	}
}

// eventsOf returns the events that a snapshot causes. There are no incidents while no receiver would get them.
func (p *Part) eventsOf(s *status.Snapshot) []status.Event {
	problems := problemsOf(s)
	events := p.tracker.update(s, problems)
	if s.Alerts == nil {
		p.incidents = incidents{}
		p.alerts.Store(nil)
		return events
	}

	deploying := isLocked(deployLock)
	events = append(events, p.incidents.update(s, problems, deploying)...)
	p.alerts.Store(&status.Alerts{Planned: deploying, Told: p.incidents.told()})

	return events
}

// Status returns a status.Section that computes the verdict from the rest of the snapshot, and adds what people
// were told.
func (p *Part) Status() any {
	ours := p.alerts.Load()
	return status.Section(func(s *status.Snapshot) {
		s.Verdict = Of(s)
		if s.Alerts != nil && ours != nil {
			s.Alerts.Planned = ours.Planned
			s.Alerts.Told = ours.Told
		}
	})
}

// Routes returns the API route that serves the verdict without the rest of the snapshot.
func (p *Part) Routes() []control.Route {
	op := control.Op{
		Pattern: "GET /v1/verdict",
		Name:    "getVerdict",
		Role:    control.Reader,
		Summary: "Say what is wrong, why, and what to do",
	}

	return []control.Route{control.Typed(op, func(ctx context.Context, _ control.None) (status.Verdict, error) {
		s, err := p.host.Snapshot(ctx)
		if err != nil {
			return status.Verdict{}, err
		}
		return s.Verdict, nil
	})}
}
