package notify

import "github.com/prometheus/client_golang/prometheus"

// counters holds the numbers of delivered and lost events for one receiver of notifications.
type counters struct{ delivered, lost prometheus.Counter }

func newResults() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "drover_notifications_total",
		Help: "Events that mail or a web hook has taken (delivered), or that were given up (lost).",
	}, []string{"receiver", "result"})
}

func (n *Notifier) countersOf(receiver string) counters {
	return counters{n.results.WithLabelValues(receiver, "delivered"), n.results.WithLabelValues(receiver, "lost")}
}

// Describe implements prometheus.Collector.
func (n *Notifier) Describe(out chan<- *prometheus.Desc) { n.results.Describe(out) }

// Collect implements prometheus.Collector.
func (n *Notifier) Collect(out chan<- prometheus.Metric) { n.results.Collect(out) }
