package traffic

import (
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The first labelledSites sites of the file have a label of their own. The rest are summed up as otherSites.
const (
	labelledSites = 1000
	otherSites    = "(other)"
)

// No label holds text from a client.
var (
	requestsTotal  = Metric("requests_total", "Finished requests, by the class of their status. 499: the client left.", "site", "code")
	receivedTotal  = Metric("request_bytes_total", "Bytes of request bodies.", "site")
	sentTotal      = Metric("response_bytes_total", "Bytes of response bodies, after compression.", "site")
	retriesTotal   = Metric("retries_total", "Further attempts to send a request to a server.", "site")
	cacheTotal     = Metric("cache_requests_total", "Requests for which the cache was asked.", "site", "outcome")
	latency        = Metric("latency_seconds", "Time until the server's response began. Without a server, time until the response ended.", "site")
	responsesTotal = Metric("server_responses_total", "Requests whose last attempt went to the server, by the class of the client's status.", "pool", "server", "code")
	serverSeconds  = Metric("server_latency_seconds_total", "Sum of the latencies of those requests.", "pool", "server")
)

// exportedBounds is a subset of bounds.
var exportedBounds = []time.Duration{
	time.Millisecond, 3 * time.Millisecond, 10 * time.Millisecond, 30 * time.Millisecond, 100 * time.Millisecond,
	300 * time.Millisecond, 500 * time.Millisecond, time.Second, 3 * time.Second, 10 * time.Second, 30 * time.Second,
}

// Metric describes the metric drover_proxy_NAME.
func Metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("drover_proxy_"+name, help, labels, nil)
}

// Send sends one value of a metric. It leaves out a value whose labels are not UTF-8.
func Send(out chan<- prometheus.Metric, d *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) {
	if m, err := prometheus.NewConstMetric(d, kind, value, labels...); err == nil {
		out <- m
	}
}

// Collect sends the metrics of sites and servers.
func (m *Meter) Collect(out chan<- prometheus.Metric) {
	list := m.sites.Load().list
	var others activity
	for i, s := range list {
		if i >= labelledSites && s.name != NoSite {
			s.addTotals(&others)
			continue
		}

		var own activity
		s.addTotals(&own)
		own.collect(out, s.name)
	}
	if len(list) > labelledSites+1 {
		others.collect(out, otherSites)
	}

	m.mu.RLock()
	servers := maps.Clone(m.servers)
	m.mu.RUnlock()
	for key, c := range servers {
		address := key.Address
		for i, class := range Classes {
			Send(out, responsesTotal, prometheus.CounterValue, float64(c.classes[i].Load()), key.Pool, address, class)
		}
		Send(out, serverSeconds, prometheus.CounterValue, float64(c.microseconds.Load())/1e6, key.Pool, address)
	}
}

func (s *site) addTotals(sum *activity) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.activity == nil {
		return
	}

	merge(&sum.total, &s.total)
	sum.seconds += s.seconds
	sum.retries += s.retries

	for i, n := range s.cache {
		sum.cache[i] += n
	}
}

func (a *activity) collect(out chan<- prometheus.Metric, name string) {
	for i, class := range Classes {
		Send(out, requestsTotal, prometheus.CounterValue, float64(a.total.classes[i]), name, class)
	}

	Send(out, receivedTotal, prometheus.CounterValue, float64(a.total.in), name)
	Send(out, sentTotal, prometheus.CounterValue, float64(a.total.out), name)
	Send(out, retriesTotal, prometheus.CounterValue, float64(a.retries), name)

	if slices.Max(a.cache[:]) > 0 {
		for i, outcome := range cacheOutcomes {
			Send(out, cacheTotal, prometheus.CounterValue, float64(a.cache[i]), name, outcome)
		}
	}

	buckets := map[float64]uint64{}
	within := uint64(0)
	for i, bound := range bounds {
		within += a.total.buckets[i]
		if slices.Contains(exportedBounds, bound) {
			buckets[bound.Seconds()] = within
		}
	}

	if m, err := prometheus.NewConstHistogram(latency, a.total.requests(), a.seconds, buckets, name); err == nil {
		out <- m
	}
}
