// Package membership shows the cluster in a director's verdict, metrics and API. The API also lists the locks, and
// pauses the cluster.
package membership

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// interval is the pause between two censuses.
const interval = 2 * time.Second

// A Part takes a census of the cluster every few seconds. Add it to the director before the verdict.
type Part struct {
	newest  atomic.Pointer[status.Cluster]
	session atomic.Pointer[cluster.Session] // nil outside a cluster
	changed chan struct{}                   // asks for a census at once
}

// New returns the part. It is idle until the machine joins a cluster.
func New() *Part { return &Part{changed: make(chan struct{}, 1)} }

// Set does nothing, because this part has no settings in keepalived.conf.
func (*Part) Set(*config.Config) {}

// Run follows the cluster until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	folder := cluster.Folder(os.Getenv)
	for {
		s, err := cluster.Await(ctx, folder)
		if err != nil {
			return err
		}

		p.session.Store(s)
		p.follow(ctx, s)
		p.session.Store(nil)
		s.Close()
		p.newest.Store(nil)

		if sleep.For(ctx, interval) != nil {
			return nil
		}
	}
}

func (p *Part) follow(ctx context.Context, s *cluster.Session) {
	for reader := census.NewReader(s); ; {
		c := reader.Take(ctx)
		report := c.Report(time.Now())
		keepSince(report.Problems, p.current().Problems, time.Now())
		p.newest.Store(&report)

		select {
		case <-time.After(interval):
		case <-p.changed:
		case <-s.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// keepSince dates each problem by the census that first found it.
func keepSince(problems, before []status.Problem, now time.Time) {
	for i := range problems {
		problems[i].Since = now
		for _, old := range before {
			if old.What == problems[i].What {
				problems[i].Since = old.Since
			}
		}
	}
}

func (p *Part) current() status.Cluster {
	if c := p.newest.Load(); c != nil {
		return *c
	}
	return census.NotJoined()
}

// Status returns a status.Section that adds the cluster to the snapshot.
func (p *Part) Status() any {
	c := p.newest.Load()
	return status.Section(func(s *status.Snapshot) { s.Cluster = c })
}

// Describe implements prometheus.Collector.
func (*Part) Describe(out chan<- *prometheus.Desc) { census.Describe(out) }

// Collect implements prometheus.Collector.
func (p *Part) Collect(out chan<- prometheus.Metric) { census.Collect(p.current(), out) }
