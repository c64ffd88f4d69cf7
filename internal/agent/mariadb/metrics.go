package mariadb

import "github.com/prometheus/client_golang/prometheus"

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("drover_mariadb_"+name, help, labels, nil)
}

var (
	writesMetric = metric("writes",
		"1 for what happens to commits: protected, unproven, alone, waiting, stopped or unknown.", "state")
	problemsMetric    = metric("problems", "How many problems the agent sees.")
	upMetric          = metric("up", "Whether the server answers.", "server")
	primaryMetric     = metric("primary", "Whether the server is the primary.", "server")
	replicatingMetric = metric("replicating", "Whether both replication threads run.", "server")
	semiSyncMetric    = metric("semi_sync", "Whether a primary waits for a replica, or a replica acknowledges.", "server")
	behindMetric      = metric("transactions_behind", "Transactions that a replica has yet to apply.", "server")
	lagMetric         = metric("lag_seconds", "How far a replica is behind, by the heartbeat.", "server")
)

// Describe implements prometheus.Collector.
func (p *part) Describe(all chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{writesMetric, problemsMetric, upMetric, primaryMetric, replicatingMetric, semiSyncMetric, behindMetric, lagMetric} {
		all <- d
	}
}

// Collect sends the metrics of the latest Status.
func (p *part) Collect(all chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		all <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	oneIf := map[bool]float64{true: 1}
	status := p.status.Load()
	gauge(problemsMetric, float64(len(status.Problems)))

	for _, w := range []Writes{WritesProtected, WritesUnproven, WritesAlone, WritesWaiting, WritesStopped, WritesUnknown} {
		gauge(writesMetric, oneIf[status.Writes == w], string(w))
	}

	for _, s := range status.Servers {
		gauge(upMetric, oneIf[s.Role != RoleDown], s.Name)
		gauge(primaryMetric, oneIf[s.Role == RolePrimary], s.Name)
		gauge(replicatingMetric, oneIf[s.Replicating], s.Name)
		gauge(semiSyncMetric, oneIf[s.SemiSync], s.Name)

		if s.Behind != nil {
			gauge(behindMetric, float64(*s.Behind), s.Name)
		}
		if s.Lag != nil {
			gauge(lagMetric, *s.Lag, s.Name)
		}
	}
}
