package backup

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("drover_backup_"+name, help, labels, nil)
}

var (
	lastMetric       = metric("last_timestamp_seconds", "When the newest valid backup of the whole site was taken; 0 without one.")
	lastTookMetric   = metric("last_duration_seconds", "How long that backup took.")
	provenMetric     = metric("proven_timestamp_seconds", "When a backup was last restored and compared; 0 for never.")
	provenTookMetric = metric("proven_duration_seconds", "How long that restore took.")
	shippedMetric    = metric("binlog_timestamp_seconds", "When this server last copied its binary logs; 0 for never.")
	backupsMetric    = metric("backups", "The backups in the repository.", "state")
	incompleteMetric = metric("incomplete", "1 while the newest valid backup lacks a part of the site.")
	bytesMetric      = metric("stored_bytes", "The size of all backups, without binary logs.")
	failingMetric    = metric("failing", "1 while a task fails on this server.", "task")
)

// Describe and Collect make the part a prometheus.Collector.
func (p *part) Describe(all chan<- *prometheus.Desc) { prometheus.DescribeByCollect(p, all) }

// Collect sends the metrics.
func (p *part) Collect(all chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		all <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	seconds := func(t time.Time) float64 { return float64(max(t.Unix(), 0)) }
	s := p.snapshot()
	last := cmp.Or(s.Last, &Job{})
	proven := cmp.Or(s.Proven, &Job{})

	gauge(lastMetric, seconds(last.Time))
	gauge(lastTookMetric, last.Seconds)
	gauge(provenMetric, seconds(proven.Time))
	gauge(provenTookMetric, proven.Seconds)
	gauge(shippedMetric, seconds(s.Shipped))
	gauge(backupsMetric, float64(s.Backups-s.Broken), "valid")
	gauge(backupsMetric, float64(s.Broken), "broken")
	gauge(incompleteMetric, float64(min(len(cmp.Or(s.Incomplete, &Incomplete{}).Lacks), 1)))
	gauge(bytesMetric, float64(s.Bytes))

	for _, task := range []string{taskBackup, taskVerify, taskLogs, taskSchedule, taskAnnounce, taskHistory} {
		gauge(failingMetric, float64(min(len(s.Problems[task]), 1)), task)
	}
}
