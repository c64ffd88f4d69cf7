package machines

import (
	"context"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/daemon/usage"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// measure reads the load of the director's own machine until ctx ends. A load test compares it with
// the agents' reports.
func (p *Part) measure(ctx context.Context) {
	var meter usage.Meter
	defer p.setOwnUsage(nil)

	for sleep.ToTick(ctx, askEvery) == nil {
		u, _ := meter.Read(nil) // after an error the snapshot has no load, which its readers report
		p.setOwnUsage(u)
	}
}

func (p *Part) setOwnUsage(u *status.Usage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.usage = u
}

func (p *Part) ownUsage() *status.Usage {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.usage
}
