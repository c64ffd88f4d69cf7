package daemon

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/drover-lvs/drover/internal/net/control"
)

// longestWait is how long a request may wait for new events.
const longestWait = 30 * time.Second

// Handler returns the HTTP handler for the control socket, with the routes of the daemon and of its parts.
func (d *Daemon) Handler() http.Handler {
	routes := []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/status",
			Name:    "getStatus",
			Role:    control.Reader,
			Summary: "Show the agent and its parts",
		},
			func(context.Context, control.None) (Snapshot, error) { return d.Snapshot(), nil }),
		control.Typed(control.Op{Pattern: "GET /v1/events", Name: "listEvents", Role: control.Reader, Summary: "List the agent's events"}, d.getEvents),
		control.Typed(control.Op{Pattern: "POST /v1/reload", Name: "reloadConfig", Role: control.Administrator, Summary: "Read drover.conf again"}, d.postReload),
		control.Raw[control.None, string](control.Op{Pattern: "GET /metrics", Name: "getMetrics", Role: control.Reader, Summary: "Get the metrics"}, "text/plain",
			func(w http.ResponseWriter, r *http.Request, _ control.None) error {
				d.serveMetrics(w, r)
				return nil
			}),
	}

	for _, r := range d.runners {
		if router, ok := r.part.self().(Router); ok {
			routes = append(routes, router.Routes()...)
		}
	}

	return control.Gate{Routes: routes, Record: d.audit}.Handler()
}

func (d *Daemon) postReload(ctx context.Context, none control.None) (control.None, error) {
	if err := d.Reload(); err != nil {
		return none, control.Refuse(http.StatusUnprocessableEntity, err.Error())
	}
	control.Did(ctx, "reloaded the configuration")
	return none, nil
}

type eventsQuery struct {
	After uint64 `json:"after,omitempty"`
	Wait  bool   `json:"wait,omitempty"`
}

func (d *Daemon) getEvents(ctx context.Context, q eventsQuery) ([]Event, error) {
	ctx, cancel := context.WithTimeout(ctx, longestWait)
	defer cancel()
	return d.Events(ctx, q.After, q.Wait), nil
}

// serveMetrics answers with the metrics of the parts that run at this moment. One bad metric doesn't fail the scrape.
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
