package nameserver

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

type transport int

const (
	byUDP transport = iota
	byTCP
)

// counts has the number of queries by transport and outcome.
type counts [2][answer.Outcomes]atomic.Uint64

// count adds the queries that the worker has seen since the last call.
func (p *Part) count(ctx context.Context) {
	if worker := p.worker.Load(); worker != nil {
		taken, _ := takeCounts.Call(ctx, worker, privsep.None{}) // Run reports a worker that has ended
		for by := range taken {
			for outcome, n := range taken[by] {
				p.counts[by][outcome].Add(n)
			}
		}
	}
}

var (
	queriesMetric   = prometheus.NewDesc("drover_dns_queries_total", "DNS queries, by what became of them.", []string{"transport", "outcome"}, nil)
	listeningMetric = prometheus.NewDesc("drover_dns_listening", "1 while the name server answers at this address of this host.", []string{"address"}, nil)
	siteMetric      = prometheus.NewDesc("drover_dns_site_up", "1 while the site passes its checks and is not disabled.", []string{"site"}, nil)
	answersMetric   = prometheus.NewDesc("drover_dns_site_in_answers", "1 while answers for the name have the site.", []string{"name", "site"}, nil)
)

// Describe implements prometheus.Collector.
func (*Part) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{queriesMetric, listeningMetric, siteMetric, answersMetric} {
		out <- d
	}
}

// Collect implements prometheus.Collector. It sends nothing without a zone.
func (p *Part) Collect(out chan<- prometheus.Metric) {
	zone := p.status.Load()
	if zone == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), refreshEvery)
	defer cancel()

	p.count(ctx)
	gauge := func(d *prometheus.Desc, yes bool, labels ...string) {
		value := 0.0
		if yes {
			value = 1
		}
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}

	for by, name := range []string{byUDP: "udp", byTCP: "tcp"} {
		for outcome := range answer.Outcomes {
			out <- prometheus.MustNewConstMetric(queriesMetric, prometheus.CounterValue, float64(p.counts[by][outcome].Load()), name, outcome.String())
		}
	}

	for _, l := range zone.Listeners {
		gauge(listeningMetric, l.State == status.ListenerOpen, l.Address.String())
	}

	for i := range zone.Sites {
		gauge(siteMetric, zone.Sites[i].State == status.SiteUp, zone.Sites[i].Name)
	}

	for _, n := range zone.Names {
		for _, site := range n.Sites {
			gauge(answersMetric, slices.Contains(n.Answers, site), n.Name, site)
		}
	}
}
