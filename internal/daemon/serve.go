package daemon

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/drover-lvs/drover/internal/control"
)

// longestWait is how long a request for events that have not happened is kept open.
const longestWait = 30 * time.Second

// Handler answers the requests of the daemon and of its parts.
func (d *Daemon) Handler() http.Handler {
	routes := []control.Route{
		{Pattern: "GET /v1/status", Handle: func(w http.ResponseWriter, _ *http.Request) error {
			control.Answer(w, http.StatusOK, d.Snapshot())
			return nil
		}},
		{Pattern: "GET /v1/events", Handle: d.getEvents},
		{Pattern: "POST /v1/reload", Change: true, Handle: func(w http.ResponseWriter, _ *http.Request) error {
			if err := d.Reload(); err != nil {
				return control.Refuse(http.StatusUnprocessableEntity, err.Error())
			}
			control.Answer(w, http.StatusOK, struct{}{})
			return nil
		}},
		{Pattern: "GET /metrics", Handle: func(w http.ResponseWriter, r *http.Request) error {
			d.serveMetrics(w, r)
			return nil
		}},
	}
	for _, r := range d.runners {
		if router, ok := r.part.self().(Router); ok {
			routes = append(routes, router.Routes()...)
		}
	}
	return control.Handler(routes, nil)
}

func (d *Daemon) getEvents(w http.ResponseWriter, r *http.Request) error {
	var after uint64
	if text := r.FormValue("after"); text != "" {
		var err error
		if after, err = strconv.ParseUint(text, 10, 64); err != nil {
			return control.Refuse(http.StatusBadRequest, "after: expected the seq of an event")
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), longestWait)
	defer cancel()
	control.Answer(w, http.StatusOK, d.Events(ctx, after, r.FormValue("wait") == "true"))
	return nil
}

// serveMetrics answers with the metrics of the parts that run at this moment. A bad metric takes no other with it.
func (d *Daemon) serveMetrics(w http.ResponseWriter, request *http.Request) {
	registry := prometheus.NewRegistry()
	up := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "drover_agent_part_up", Help: "1 while the part runs."}, []string{"part"})
	registry.MustRegister(up)
	for _, r := range d.runners {
		s := r.status()
		if s.State == "off" {
			continue
		}
		value := 0.0
		if s.State == "running" {
			value = 1
		}
		up.WithLabelValues(s.Name).Set(value)
		if collector, ok := r.part.self().(prometheus.Collector); ok && s.State != "stuck" {
			registry.MustRegister(collector)
		}
	}
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, request)
}
