package api

import (
	"context"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) checkRoutes() []control.Route {
	return []control.Route{control.Typed(control.Op{
		Pattern: "GET /v1/checks",
		Name:    "listChecks",
		Role:    control.Reader,
		Summary: "List the health checks with their last answers",
	}, s.listChecks)}
}

// A CheckQuery selects health checks.
type CheckQuery struct {
	VirtualServer string `json:"virtual_server,omitempty"` // VIP:PORT, or its name
	RealServer    string `json:"real_server,omitempty"`    // RIP, RIP:PORT, or its name
	Failing       bool   `json:"failing,omitempty"`        // only checks that are down or whose last probe failed
}

// A ServerCheck is a health check of one real server in one virtual server.
type ServerCheck struct {
	status.ServerID
	status.CheckStatus
}

func (s *Server) listChecks(ctx context.Context, q CheckQuery) (list []ServerCheck, err error) {
	all, err := s.Director.Snapshot(ctx)
	if err != nil {
		return nil, err
	}

	for _, v := range all.VirtualServers {
		for _, rs := range v.Servers {
			if !q.selects(&v, &rs) {
				continue
			}

			for _, c := range rs.Checks {
				if !q.Failing || !c.Up || c.Failures > 0 {
					list = append(list, ServerCheck{status.ServerID{VirtualServer: v.Name, RealServer: rs.Name}, c})
				}
			}
		}
	}

	return list, nil
}

func (q *CheckQuery) selects(v *status.VirtualStatus, rs *status.ServerStatus) bool {
	named := func(service string) bool { return strings.HasSuffix("/"+service, "/"+q.VirtualServer) }
	return (slices.Contains([]string{"", v.Name, v.Group}, q.VirtualServer) || slices.ContainsFunc(v.Service, named)) &&
		slices.Contains([]string{"", rs.Name, rs.Address.String(), rs.Address.Addr().String()}, q.RealServer)
}
