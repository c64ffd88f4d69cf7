// Package exporter is the part of a director that adds the data path's traffic to /metrics. With metrics_compatible, it
// also serves the metric names of other exporters, so that dashboards made for ip_vs and keepalived keep working.
package exporter

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Part is the director's Prometheus collector for traffic. It reads the data path at each scrape.
type Part struct {
	host       daemon.DirectorHost
	services   func() ([]lvs.ServiceState, error)
	compatible atomic.Bool
}

// New returns the part that exports traffic as Prometheus metrics. The given function reads the
// services and their counters from the data path.
func New(host daemon.DirectorHost, services func() ([]lvs.ServiceState, error)) *Part {
	return &Part{host: host, services: services}
}

// Set applies metrics_compatible, which adds metrics under the names of node_exporter and keepalived-exporter.
func (p *Part) Set(c *config.Config) { p.compatible.Store(c.Drover.MetricsCompatible) }

// Run only waits for ctx to end: the exporter does its work in Collect, at each scrape.
func (*Part) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Status returns nil: the exporter adds nothing to the snapshot.
func (*Part) Status() any { return nil }

// Describe implements prometheus.Collector. It sends no descriptors, because the set of metrics depends on the
// configuration.
func (*Part) Describe(chan<- *prometheus.Desc) {}

// snapshotTimeout is how long a scrape waits for the director's snapshot: half of Prometheus' default scrape timeout.
const snapshotTimeout = 5 * time.Second

// Collect implements prometheus.Collector. It omits the metrics that it can't read, because a zero would look like a
// counter reset.
func (p *Part) Collect(out chan<- prometheus.Metric) {
	s := sink(out)
	if status, err := active.ReadStatus(); err == nil {
		s.dataPath(status)
	}

	compatible := p.compatible.Load()
	if services, err := p.services(); err == nil {
		s.traffic(services)
		if compatible {
			s.nodeExporter(services)
		}
	}

	if !compatible {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), snapshotTimeout)
	defer cancel()

	if snapshot, err := p.host.Snapshot(ctx); err == nil {
		s.keepalived(snapshot.VRRP)
	}
}

// A sink is the channel to which Collect sends the metrics of one Prometheus scrape.
type sink chan<- prometheus.Metric

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

func (s sink) gauge(d *prometheus.Desc, value float64, labels ...string) {
	s.send(d, prometheus.GaugeValue, value, labels)
}

func (s sink) counter(d *prometheus.Desc, value uint64, labels ...string) {
	s.send(d, prometheus.CounterValue, float64(value), labels)
}

func (s sink) send(d *prometheus.Desc, kind prometheus.ValueType, value float64, labels []string) {
	m, err := prometheus.NewConstMetric(d, kind, value, labels...)
	if err != nil { // an interface's name need not be UTF-8
		m = prometheus.NewInvalidMetric(d, err)
	}
	s <- m
}
