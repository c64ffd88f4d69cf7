package verdict

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Part puts the verdict into a director's snapshot, and emits an event for each problem that enters or leaves the
// verdict. Add it to the director after the parts whose status it reads.
type Part struct {
	host    daemon.DirectorHost
	wake    chan struct{}
	tracker tracker // only Run uses it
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

// Run takes a snapshot every second until ctx ends. Where snapshots are slow it takes fewer, at
// least one in ten seconds.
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

		for _, e := range p.tracker.update(s) {
			p.host.Emit(e)
		}

		interval = sleep.Paced(time.Second, min(20*time.Since(began), 10*time.Second))
	}
}

// Status returns a status.Section that computes the verdict from the rest of the snapshot.
func (*Part) Status() any { return status.Section(func(s *status.Snapshot) { s.Verdict = Of(s) }) }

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
