package api

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

var (
	syncSynced      = metric("sync_in_step", "1 if this director knows the connections of the others.")
	syncPeerHasOurs = metric("sync_peer_has_ours", "1 if the other director knows ours.", "peer")
	syncPeerLag     = metric("sync_peer_lag_seconds", "How old the oldest change is that the other director has not taken.", "peer")
	syncCounts      = metric("sync_events_total", "Datagrams and connections of the connection sync, by what became of them.", "role", "event")
)

// collectSync sends the metrics of connection sync, if it is configured.
func collectSync(out chan<- prometheus.Metric, gauge func(*prometheus.Desc, float64, ...string), s *status.SyncStatus) {
	if s == nil {
		return
	}

	gauge(syncSynced, boolValue(s.Synced))
	for _, p := range s.Peers {
		gauge(syncPeerHasOurs, boolValue(p.HasOurs), p.Address.String())
		gauge(syncPeerLag, p.Lag.Seconds, p.Address.String())
	}

	count := func(role string, counters map[string]uint64) {
		for event, n := range counters {
			out <- prometheus.MustNewConstMetric(syncCounts, prometheus.CounterValue, float64(n), role, event)
		}
	}

	count("peer", s.Counters)
	for _, d := range s.Daemons {
		count(d.Role, d.Counters)
	}
}
