package proxy

import (
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"

	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

const (
	scrapeTimeout = 30 * time.Second
	scrapers      = 16 // connections at once
)

var (
	buildInfo       = traffic.Metric("build_info", "1, with the version.", "version")
	reloadOK        = traffic.Metric("config_last_reload_successful", "0 if the last reload was refused.")
	problemCount    = traffic.Metric("problems", "Problems that the verdict names.", "code", "level")
	openConnections = traffic.Metric("connections", "Open connections of clients.")
	connectionLimit = traffic.Metric("connections_limit", "Connections of clients that may be open at once.")
	evictions       = traffic.Metric("connections_evicted_total", "Idle connections that were closed to make room for a new client.")
	lostLines       = traffic.Metric("access_log_lost_lines_total", "Lines that could not be written to the access log.")
	certificateEnd  = traffic.Metric("certificate_expiry_timestamp_seconds", "When the certificate expires; 0 if none is issued yet.", "name", "file")
	poolQuorum      = traffic.Metric("pool_quorum", "1 if the pool has its quorum.", "pool")
	poolQueued      = traffic.Metric("pool_queued_requests", "Requests that wait for a server.", "pool")
	serverUp        = traffic.Metric("server_up", "1 if the server passes its checks, accepts connections and is not left out.", "pool", "server")
	serverLeftOut   = traffic.Metric("server_left_out", "1 while the server is left out because its requests fail.", "pool", "server")
	serverEjections = traffic.Metric("server_ejections_total", "Times that failed requests have taken the server out.", "pool", "server")
	serverWeight    = traffic.Metric("server_weight", "Weight in force.", "pool", "server")
	serverActive    = traffic.Metric("server_active_requests", "Requests in progress.", "pool", "server")
	serverRequests  = traffic.Metric("server_requests_total", "Attempts to send a request to the server.", "pool", "server")
	serverFailures  = traffic.Metric("server_failures_total", "Attempts that the server did not answer.", "pool", "server")
)

// serveMetrics serves /metrics for Prometheus.
func (p *Proxy) serveMetrics(l net.Listener) func() {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector{p}, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))

	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		MaxRequestsInFlight: 4,
		ErrorHandling:       promhttp.ContinueOnError,
	}))

	server := &http.Server{
		Handler:        mux,
		ReadTimeout:    scrapeTimeout,
		WriteTimeout:   scrapeTimeout,
		MaxHeaderBytes: 16 << 10,
	}

	server.SetKeepAlivesEnabled(false) // after an upgrade, the next scrape must reach the successor

	go func() { _ = server.Serve(netutil.LimitListener(l, scrapers)) }() // it ends when l is closed
	return nil
}

type collector struct{ *Proxy }

// Describe sends nothing, because the metrics depend on the configuration.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect sends all metrics of the proxy.
func (c collector) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value int, labels ...string) {
		traffic.Send(out, d, prometheus.GaugeValue, float64(value), labels...)
	}
	counter := func(d *prometheus.Desc, value uint64, labels ...string) {
		traffic.Send(out, d, prometheus.CounterValue, float64(value), labels...)
	}
	s := c.statusOnceStarted()
	gauge(buildInfo, 1, s.Version)
	gauge(reloadOK, oneIf(s.Reload.Error == ""))
	gauge(openConnections, s.Connections.Open)
	gauge(connectionLimit, s.Connections.Limit)
	counter(evictions, s.Connections.Evicted)
	counter(lostLines, s.AccessLog.Lost)

	problems := map[[2]string]int{}
	for _, p := range s.problems {
		problems[[2]string{string(p.Code), string(p.Level)}]++
	}

	for labels, n := range problems {
		gauge(problemCount, n, labels[:]...)
	}

	for labels, end := range expiries(s.Certificates) {
		traffic.Send(out, certificateEnd, prometheus.GaugeValue, float64(end), labels[:]...)
	}

	for i := range s.Pools {
		pool := &s.Pools[i]
		gauge(poolQuorum, oneIf(pool.Quorum), pool.Name)
		gauge(poolQueued, pool.Queued, pool.Name)

		for j := range pool.Servers {
			server := &pool.Servers[j]
			gauge(serverUp, oneIf(server.Alive), pool.Name, server.Name)
			gauge(serverLeftOut, oneIf(server.LeftOut != nil), pool.Name, server.Name)
			counter(serverEjections, server.Ejections, pool.Name, server.Name)
			gauge(serverWeight, int(server.Weight), pool.Name, server.Name)
			gauge(serverActive, server.Active, pool.Name, server.Name)
			counter(serverRequests, server.Requests, pool.Name, server.Name)
			counter(serverFailures, server.Failures, pool.Name, server.Name)
		}
	}

	collectDiscoveries(gauge, s.Discoveries)
	c.meter.Collect(out)
}

// expiries returns the Unix time at which each certificate expires, by its first name and its file. A file that is in
// use with several key files is there once.
func expiries(list []certs.Status) map[[2]string]int64 {
	ends := map[[2]string]int64{}
	for i := range list {
		c := &list[i]
		name := ""
		if len(c.Names) > 0 {
			name = c.Names[0]
		}
		ends[[2]string{name, c.File}] = max(c.NotAfter.Unix(), 0)
	}

	return ends
}

// statusOnceStarted waits if a scrape comes before the first configuration is in force.
func (p *Proxy) statusOnceStarted() *Status {
	if p.currentFacts().config == nil {
		p.changing.Lock()
		defer p.changing.Unlock()
	}
	return p.Status()
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
