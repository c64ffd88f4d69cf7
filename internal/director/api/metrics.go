package api

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// The director's metrics. Each name has the prefix drover_, and no label holds a client's address.
var (
	buildInfo        = metric("build_info", "1, with the version.", "version")
	reloadOK         = metric("config_last_reload_successful", "1 if the last reload was taken, or none was asked for.")
	reloadTime       = metric("config_last_reload_timestamp_seconds", "When the configuration was last read again.")
	rejected         = metric("config_reloads_rejected_total", "Reloads that were refused.")
	dataPathOK       = metric("datapath_in_sync", "1 if the data path has what the director wants.")
	connections      = metric("datapath_connections", "Connections of the data path, and templates of persistence, at the last count.")
	drifts           = metric("datapath_counter_drifts", "Real servers whose counters were not what the connection table has, at the last count.")
	guardHolding     = metric("mass_failure_guard_holding", "1 while the pools are kept as they were, because most servers fail at once.")
	problems         = metric("problems", "Problems that the verdict names.", "code", "level")
	checksTotal      = metric("checks", "Checks, each counted once.")
	virtualUp        = metric("virtual_server_quorum", "1 if the virtual server has its quorum.", "service")
	virtualWeight    = metric("virtual_server_weight", "Weights of the real servers that are alive.", "service")
	sorryServes      = metric("sorry_server_serving", "1 while the sorry server stands in.", "service")
	serverUp         = metric("real_server_up", "1 if none of the server's checks fails.", "service", "rs")
	serverWeight     = metric("real_server_weight", "Weight in force.", "service", "rs")
	loadFactor       = metric("real_server_load_weight_ratio", "Share of its weight that weight_by_load leaves the server.", "service", "rs")
	serverLoad       = metric("real_server_load_ratio", "The load that weight_by_load goes by, while the agent reports it.", "service", "rs")
	overridden       = metric("real_server_override", "1 while an operator's override is in force.", "service", "rs")
	overrideSince    = metric("real_server_override_timestamp_seconds", "When the override was set.", "service", "rs")
	checkUp          = metric("check_up", "1 if the check holds.", "service", "rs", "check", "target")
	checkTook        = metric("check_last_duration_seconds", "From the first packet of the last question to its verdict.", "service", "rs", "check", "target")
	routerState      = metric("vrrp_state", "1 for the state that the virtual router is in.", "instance", "interface", "vrid", "state")
	routerPrio       = metric("vrrp_priority", "The virtual router's priority, with what trackers add.", "instance", "interface", "vrid")
	routerAlarm      = metric("vrrp_alarm", "1 while it is wrong between this virtual router and others, or the data path.", "instance", "interface", "vrid", "problem")
	routerCounts     = metric("vrrp_events_total", "Adverts received and sent, changes of MASTER, and adverts that are wrong by what is wrong.", "instance", "interface", "vrid", "event")
	neighbourUp      = metric("bfd_up", "1 if the BFD session is up.", "instance", "neighbour")
	neighbourReached = metric("bfd_reached", "1 if trackers and checks take the neighbour as reached.", "instance", "neighbour")
	neighbourEvents  = metric("bfd_events_total", "Packets sent, received and refused, and how often the session was lost.", "instance", "neighbour", "event")
	checkFailures    = metric("check_consecutive_failures", "Failures one after the other.", "service", "rs", "check", "target")
)

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("drover_"+name, help, labels, nil)
}

// A collector exports a status snapshot as Prometheus metrics.
type collector struct {
	snapshot *status.Snapshot
	version  string
	audited  *AuditResult // nil if there is no audit result
}

// Describe sends nothing, which makes this an unchecked collector: its metrics depend on the configured servers.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect sends all metrics of the snapshot.
func (c collector) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	s := c.snapshot
	gauge(buildInfo, 1, c.version)
	gauge(reloadOK, boolValue(s.Reload.Error == ""))

	if !s.Reload.At.IsZero() {
		gauge(reloadTime, float64(s.Reload.At.Unix()))
	}

	out <- prometheus.MustNewConstMetric(rejected, prometheus.CounterValue, float64(s.Reload.Rejected))
	gauge(dataPathOK, boolValue(s.DataPathError == ""))

	if c.audited != nil {
		gauge(connections, float64(c.audited.Connections))
		gauge(drifts, float64(c.audited.Drifts))
	}

	c.verdict(gauge)
	gauge(guardHolding, boolValue(s.Holding))
	gauge(checksTotal, float64(s.ChecksRun))

	for i := range s.VirtualServers {
		v := &s.VirtualServers[i]
		gauge(virtualUp, boolValue(v.Quorum), v.Name)
		gauge(virtualWeight, float64(v.Sum), v.Name)

		if v.Sorry != nil {
			gauge(sorryServes, boolValue(v.Sorry.Serves), v.Name)
		}

		collectServerInfo(gauge, v)
		for j := range v.Servers {
			c.server(gauge, v.Name, &v.Servers[j])
		}
	}

	collectDiscoveries(gauge, s.Discoveries)
	collectSync(out, gauge, s.Sync)
	collectBGP(out, gauge, s.BGP)

	for i := range s.VRRP {
		r := &s.VRRP[i]
		labels := []string{r.Name, r.Interface, strconv.Itoa(int(r.VRID))}
		for _, state := range []string{status.StateInit, status.StateBackup, status.StateMaster, status.StateFault} {
			gauge(routerState, boolValue(r.State == state), append(slices.Clone(labels), strings.ToLower(state))...)
		}

		collectRouterAddresses(gauge, r, labels)
		gauge(routerPrio, float64(r.Priority), labels...)

		for _, p := range status.Problems {
			is := slices.ContainsFunc(r.Alarms, func(a status.AlarmStatus) bool { return a.Problem == p })
			gauge(routerAlarm, boolValue(is), append(slices.Clone(labels), string(p))...)
		}

		for event, n := range r.Counters {
			out <- prometheus.MustNewConstMetric(routerCounts, prometheus.CounterValue, float64(n), append(slices.Clone(labels), event)...)
		}
	}

	for i := range s.BFD {
		n := &s.BFD[i]
		gauge(neighbourUp, boolValue(n.State == "Up"), n.Name, n.Neighbour.String())
		gauge(neighbourReached, boolValue(n.Reached), n.Name, n.Neighbour.String())
		for event, count := range n.Counters {
			out <- prometheus.MustNewConstMetric(neighbourEvents, prometheus.CounterValue, float64(count), n.Name, n.Neighbour.String(), event)
		}
	}
}

func (c collector) verdict(gauge func(*prometheus.Desc, float64, ...string)) {
	counts := map[[2]string]float64{}
	for _, p := range c.snapshot.Verdict.Problems {
		counts[[2]string{string(p.Code), string(p.Level)}]++
	}

	for labels, n := range counts {
		gauge(problems, n, labels[:]...)
	}
}

func (collector) server(gauge func(*prometheus.Desc, float64, ...string), service string, s *status.ServerStatus) {
	gauge(serverUp, boolValue(s.Alive), service, s.Name)
	gauge(serverWeight, float64(s.Weight), service, s.Name)

	if w := s.ByLoad; w != nil {
		gauge(loadFactor, float64(w.Percent)/100, service, s.Name)
		if w.Reporting {
			gauge(serverLoad, w.Load, service, s.Name)
		}
	}

	gauge(overridden, boolValue(s.Override != nil), service, s.Name)
	if s.Override != nil {
		gauge(overrideSince, float64(s.Override.At.Unix()), service, s.Name)
	}

	seen := map[[2]string]bool{}
	for k := range s.Checks {
		check := &s.Checks[k]
		labels := [2]string{string(check.Kind), check.Target.String()}
		if check.What != "" {
			labels[1] += " " + check.What
		}
		if seen[labels] {
			continue // Prometheus rejects duplicate label sets
		}

		seen[labels] = true
		gauge(checkUp, boolValue(check.Up), service, s.Name, labels[0], labels[1])
		gauge(checkFailures, float64(check.Failures), service, s.Name, labels[0], labels[1])

		if check.HasRun {
			gauge(checkTook, check.Took.Seconds(), service, s.Name, labels[0], labels[1])
		}
	}
}

func boolValue(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

func (s *Server) getMetrics(w http.ResponseWriter, r *http.Request) error {
	snapshot, err := s.Director.Snapshot(r.Context())
	if err != nil {
		return err
	}

	c := collector{snapshot: snapshot, version: s.Version}
	if s.Auditor != nil {
		if audited, err := s.Auditor.result(); err == nil {
			c.audited = &audited
		}
	}

	registry := prometheus.NewRegistry()
	for _, one := range append(s.Director.Collectors(), c) {
		if err := registry.Register(one); err != nil {
			return err
		}
	}

	// One bad metric must not fail the whole scrape.
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
	return nil
}

// MetricsHandler returns a handler that serves only GET /metrics, for a TCP port that other users can reach.
func (s *Server) MetricsHandler() http.Handler {
	return control.Handler([]control.Route{{Pattern: "GET /metrics", Handle: s.getMetrics}}, nil)
}
