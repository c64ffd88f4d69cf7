package census

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

var (
	quorumMetric      = prometheus.NewDesc("drover_cluster_quorum", "1 while this machine can read the cluster's state.", nil, nil)
	pausedMetric      = prometheus.NewDesc("drover_cluster_paused", "1 while the cluster takes no automatic action.", nil, nil)
	presentMetric     = prometheus.NewDesc("drover_cluster_member_present", "1 while the machine's agent holds its lease.", []string{"machine"}, nil)
	voterMetric       = prometheus.NewDesc("drover_cluster_voter_up", "1 while the voter answers and votes.", []string{"machine"}, nil)
	certificateMetric = prometheus.NewDesc("drover_cluster_certificate_expiry_timestamp_seconds", "When the machine's certificate expires.", []string{"machine"}, nil)
	backupMetric      = prometheus.NewDesc("drover_cluster_backup_timestamp_seconds", "When the machine last saved the cluster's state.", []string{"machine"}, nil)
)

// Describe sends the descriptions of the metrics of Collect.
func Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{quorumMetric, pausedMetric, presentMetric, voterMetric, certificateMetric, backupMetric} {
		out <- d
	}
}

// Collect sends a cluster's metrics. Without a quorum, it leaves out who is present, because that is unknown.
func Collect(c status.Cluster, out chan<- prometheus.Metric) {
	if !c.Joined {
		return
	}

	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}

	gauge(quorumMetric, oneIf(c.Quorum))
	gauge(pausedMetric, oneIf(c.Paused))

	for _, m := range c.Members {
		if c.Quorum {
			gauge(presentMetric, oneIf(m.Present), m.Name)
		}
		if m.Vote != "" {
			gauge(voterMetric, oneIf(m.Vote == status.VoteLeader || m.Vote == status.VoteVoter), m.Name)
		}
		if !m.Certificate.IsZero() {
			gauge(certificateMetric, float64(m.Certificate.Unix()), m.Name)
		}
		if !m.Backup.IsZero() {
			gauge(backupMetric, float64(m.Backup.Unix()), m.Name)
		}
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
