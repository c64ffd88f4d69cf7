package pools

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A serviceServer is a real server as the data path names it.
type serviceServer struct {
	service lvs.ServiceKey
	server  netip.AddrPort
}

// quickProbes connects the data path's reports to the probes of quick_probe. Reports and probes bypass the loop, which
// wakes only for servers that fail or recover. Servers with the same endpoint share a probe.
type quickProbes struct {
	changed  chan struct{} // a probe's failure has changed
	byServer atomic.Pointer[map[serviceServer]*checker.QuickProbe]
	reports  *prometheus.CounterVec
	outcomes *prometheus.CounterVec

	// Only the loop's goroutine may use the remaining fields.
	byEndpoint  map[checker.Endpoint]*checker.QuickProbe
	stopReading context.CancelFunc // nil while no pool has quick_probe
}

func newQuickProbes() *quickProbes {
	return &quickProbes{
		changed: make(chan struct{}, 1),
		reports: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "drover_quick_probe_reports_total",
			Help: "SYNs that a server has refused or left unanswered, as sampled for quick_probe.",
		}, []string{"cause"}),
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "drover_quick_probes_total",
			Help: "Connects of quick_probe: accepted, refused, silent, or inconclusive by a fault of the director.",
		}, []string{"result"}),
	}
}

// Describe implements prometheus.Collector.
func (d *Director) Describe(out chan<- *prometheus.Desc) {
	d.quick.reports.Describe(out)
	d.quick.outcomes.Describe(out)
}

// Collect implements prometheus.Collector.
func (d *Director) Collect(out chan<- prometheus.Metric) {
	d.quick.reports.Collect(out)
	d.quick.outcomes.Collect(out)
}

// initCounters exports every series, at 0 if it is new. Otherwise Prometheus's increase() would miss the first failure.
func (q *quickProbes) initCounters() {
	q.reports.WithLabelValues("refused")
	q.reports.WithLabelValues("unanswered")
	for _, o := range []checker.Outcome{checker.Accepted, checker.Refused, checker.Silent, checker.Inconclusive} {
		q.outcomes.WithLabelValues(string(o))
	}
}

// startQuickProbes starts a probe for each server with quick_probe, and closes the probes that are left over.
func (d *Director) startQuickProbes() {
	q := d.quick
	byEndpoint := map[checker.Endpoint]*checker.QuickProbe{}
	byServer := map[serviceServer]*checker.QuickProbe{}
	for _, p := range d.pools {
		p.probes = nil
		if p.vs.Template.Flags&lvs.QuickProbe == 0 || p.suspended || d.options.Suspects == nil {
			continue
		}

		p.probes = make([]*checker.QuickProbe, len(p.vs.RealServers))
		for i := range p.probes {
			rs := &p.vs.RealServers[i]
			to, checked := probeEndpoint(p.vs, rs)
			if !to.Addr.IsValid() {
				continue
			}

			if byEndpoint[to] == nil {
				byEndpoint[to] = d.quickProbe(to, checked)
			}

			p.probes[i] = byEndpoint[to]
			for _, key := range p.vs.Services {
				byServer[serviceServer{key, p.address(rs, key)}] = p.probes[i]
			}
		}
	}

	// The reader of the reports needs byServer, so it starts last.
	q.byServer.Store(&byServer)
	q.replace(byEndpoint)

	if len(byEndpoint) > 0 && q.stopReading == nil {
		q.initCounters()

		var ctx context.Context
		ctx, q.stopReading = context.WithCancel(context.Background())
		go d.readSuspects(ctx)
	}
}

// quickProbe returns the running probe of an endpoint, or a new probe. checked means that a health check connects to
// the same endpoint.
func (d *Director) quickProbe(to checker.Endpoint, checked bool) *checker.QuickProbe {
	q := d.quick
	if running := q.byEndpoint[to]; running != nil {
		return running
	}

	connect := d.options.Connect
	if connect == nil {
		connect = d.checks.Connect
	}

	// Without a health check, only the first conclusive probe shows whether the director can reach the endpoint.
	untested := !checked
	counted := func(ctx context.Context, to checker.Endpoint, timeout time.Duration) (checker.Outcome, string) {
		outcome, reason := connect(ctx, to, timeout)
		q.outcomes.WithLabelValues(string(outcome)).Inc()

		if untested && outcome != checker.Inconclusive {
			untested = false
			if outcome != checker.Accepted {
				d.host.Log.Warn("quick_probe ignores a server until it accepts a connection from the director",
					"server", to.Addr, "reason", reason)
			}
		}

		return outcome, reason
	}

	return checker.NewQuickProbe(to, checked, counted, func() {
		select {
		case q.changed <- struct{}{}:
		default:
		}
	})
}

// replace closes the probes that byEndpoint lacks. If it is empty, the reports are not read any more.
func (q *quickProbes) replace(byEndpoint map[checker.Endpoint]*checker.QuickProbe) {
	for to, probe := range q.byEndpoint {
		if byEndpoint[to] == nil {
			probe.Close()
		}
	}

	q.byEndpoint = byEndpoint
	if len(byEndpoint) == 0 && q.stopReading != nil {
		q.stopReading()
		q.stopReading = nil
	}
}

// readSuspects passes the data path's reports to the probes until ctx ends. It logs each new error once.
func (d *Director) readSuspects(ctx context.Context) {
	lastError := ""
	for {
		err := d.options.Suspects(ctx, d.quick.suspect)
		switch {
		case err == nil:
			lastError = ""
		case err.Error() == lastError:
			// This error is already in the log.
		case errors.Is(err, lvs.ErrNeedsBPF):
			lastError = err.Error()
			d.host.Log.Warn("quick_probe has no effect on ip_vs: only the health checks take servers out")
		default:
			lastError = err.Error()
			d.host.Log.Error("quick_probe gets no reports from the data path, and keeps trying", "error", err)
		}

		if sleep.For(ctx, tickInterval) != nil {
			return
		}
	}
}

// suspect passes a report of the data path to the server's probe.
func (q *quickProbes) suspect(s lvs.Suspect) {
	byServer := *q.byServer.Load()
	probe := byServer[serviceServer{s.Service, s.Server}]
	if probe == nil {
		return
	}

	q.reports.WithLabelValues(either(s.Refused, "refused", "unanswered")).Inc()
	probe.Suspect()
}
