package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) statusRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/status",
			Name:    "getStatus",
			Role:    control.Reader,
			Summary: "Show everything that the director knows",
		}, view(s, func(all *status.Snapshot) *status.Snapshot { return all })),
		control.Typed(control.Op{
			Pattern: "GET /v1/vrrp",
			Name:    "listVirtualRouters",
			Role:    control.Reader,
			Summary: "List the virtual routers",
		}, view(s, func(all *status.Snapshot) []status.RouterStatus { return all.VRRP })),
		control.Typed(control.Op{
			Pattern: "GET /v1/bfd",
			Name:    "listBFDSessions",
			Role:    control.Reader,
			Summary: "List the BFD sessions",
		}, view(s, func(all *status.Snapshot) []status.NeighbourStatus { return all.BFD })),
		control.Typed(control.Op{
			Pattern: "GET /v1/bgp/routes",
			Name:    "listBGPRoutes",
			Role:    control.Reader,
			Summary: "List the VIPs of the bgp block, and whether each is announced",
		}, view(s, func(all *status.Snapshot) []status.BGPRoute { return cmp.Or(all.BGP, &status.BGP{}).Routes })),
		control.Typed(control.Op{
			Pattern: "GET /v1/sync",
			Name:    "getSync",
			Role:    control.Reader,
			Summary: "Show how far the directors' connections are in step",
		}, s.getSync),
		control.Typed(control.Op{
			Pattern: "GET /v1/events",
			Name:    "listEvents",
			Role:    control.Reader,
			Summary: "List recent events, oldest first",
		}, s.listEvents),
		control.Raw[control.None, string](control.Op{
			Pattern: "GET /metrics",
			Name:    "getMetrics",
			Role:    control.Reader,
			Summary: "Show the metrics for Prometheus",
		}, "text/plain", func(w http.ResponseWriter, r *http.Request, _ control.None) error {
			return s.getMetrics(w, r)
		}),
	}
}

// view returns a handler that responds with the part of the status snapshot that pick selects.
func view[T any](s *Server, pick func(*status.Snapshot) T) func(context.Context, control.None) (T, error) {
	return func(ctx context.Context, _ control.None) (part T, err error) {
		all, err := s.Director.Snapshot(ctx)
		if err != nil {
			return part, err
		}
		return pick(all), nil
	}
}

func (s *Server) getSync(ctx context.Context, _ control.None) (*status.SyncStatus, error) {
	all, err := s.Director.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	if all.Sync == nil {
		return nil, control.NotFound("", "the configuration has no connection sync")
	}

	return all.Sync, nil
}

// An EventQuery selects events.
type EventQuery struct {
	After uint64 `json:"after,omitempty"` // the seq of the last event that you know
	Wait  bool   `json:"wait,omitempty"`  // if there is no event yet, wait up to 30 s for one
}

// maxEventWait is how long a request waits for a new event.
const maxEventWait = 30 * time.Second

func (s *Server) listEvents(ctx context.Context, q EventQuery) ([]status.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, maxEventWait)
	defer cancel()
	return s.Director.Events(ctx, q.After, q.Wait)
}
