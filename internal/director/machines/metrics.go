package machines

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func machineMetric(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("drover_machine_"+name, help, []string{"machine", "address"}, nil)
}

var (
	upMetric       = machineMetric("up", "1 while the machine's agent answers.")
	arpMetric      = machineMetric("answers_arp", "1 while the machine answers ARP for a VIP.")
	cpuMetric      = machineMetric("cpu_ratio", "Share of all cores that is in use.")
	busyMetric     = machineMetric("cpu_busy_ratio", "Share in use of the CPU time that its servers can get, with CPU quotas.")
	usedMetric     = machineMetric("memory_used_bytes", "Memory in use, without caches.")
	totalMetric    = machineMetric("memory_total_bytes", "Memory of the machine.")
	receiveMetric  = machineMetric("receive_bytes_per_second", "Traffic into its network cards.")
	transmitMetric = machineMetric("transmit_bytes_per_second", "Traffic out of its network cards.")
	peerMetric     = prometheus.NewDesc("drover_peer_director_up", "1 while the other director answers.", []string{"address"}, nil)
)

// Describe implements prometheus.Collector.
func (*Part) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{upMetric, arpMetric, cpuMetric, busyMetric, usedMetric, totalMetric, receiveMetric, transmitMetric, peerMetric} {
		out <- d
	}
}

// Collect implements prometheus.Collector. For a machine that does not answer, it sends only drover_machine_up.
func (p *Part) Collect(out chan<- prometheus.Metric) {
	for _, m := range p.machines() {
		gauge := func(d *prometheus.Desc, value float64) {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, m.Name, m.Addresses[0].String())
		}
		gauge(upMetric, oneIf(m.State == status.Answers))

		if m.State != status.Answers {
			continue
		}

		gauge(arpMetric, oneIf(slices.ContainsFunc(m.Faults, func(f status.Fault) bool {
			return f.Code == status.AnswersARP
		})))

		if u := m.Usage; u != nil {
			gauge(cpuMetric, u.CPU)
			gauge(busyMetric, u.Busy())
			gauge(usedMetric, float64(u.MemoryUsed))
			gauge(totalMetric, float64(u.MemoryTotal))
			gauge(receiveMetric, float64(u.Received))
			gauge(transmitMetric, float64(u.Sent))
		}
	}

	for _, d := range p.otherDirectors() {
		out <- prometheus.MustNewConstMetric(peerMetric, prometheus.GaugeValue, oneIf(d.State == status.Answers), d.address.String())
	}
}

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}
