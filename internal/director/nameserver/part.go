// Package nameserver is the part of a director that serves dns_zone: it checks sites, and answers DNS queries with the
// addresses of the healthy ones. Package answer has the protocol and the policies.
package nameserver

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// refreshEvery is how often the part renews its status, and tries again to listen where it could not.
const refreshEvery = time.Second

// A Part is the name server. Without dns_zone in the configuration, it does nothing.
type Part struct {
	host   daemon.DirectorHost
	config atomic.Pointer[config.Config]
	wake   chan struct{}
	status atomic.Pointer[status.Zone]
	worker atomic.Pointer[privsep.Process] // nil if none runs
	counts counts
}

// New returns the part.
func New(host daemon.DirectorHost) *Part { return &Part{host: host, wake: make(chan struct{}, 1)} }

// Set passes a configuration to Run. Its zone takes effect when each of its checks has a result.
func (p *Part) Set(c *config.Config) {
	p.config.Store(c)
	p.wakeUp()
}

func (p *Part) wakeUp() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Status returns the section of the snapshot.
func (p *Part) Status() any {
	zone := p.status.Load()
	if c := p.config.Load(); zone == nil && c != nil && zoneconf.Of(c) != nil { // Run has yet to see it
		zone = waitingStatus(zoneconf.Of(c), time.Now())
	}
	return status.Section(func(s *status.Snapshot) { s.Zone = zone })
}

// Run serves the zone until ctx ends, or until the worker does. The daemon then runs the part again.
func (p *Part) Run(ctx context.Context) error {
	r := &run{part: p}
	defer r.close()

	for {
		if err := r.update(ctx, p.config.Load(), time.Now()); err != nil {
			return err
		}

		var ended <-chan struct{}
		if r.server != nil {
			ended = r.server.worker.Done()
		}

		var refresh <-chan time.Time
		if r.checks != nil {
			refresh = time.After(refreshEvery)
		}

		select {
		case <-p.wake:
		case <-refresh:
		case <-ended:
			return r.server.worker.Err()
		case <-ctx.Done():
			return nil
		}
	}
}
