package api

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) overrideRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/overrides",
			Name:    "listOverrides",
			Role:    control.Reader,
			Summary: "List the overrides that are in force",
		}, view(s, overridesOf)),
		control.Typed(control.Op{
			Pattern: "PUT /v1/override",
			Name:    "setOverride",
			Role:    control.Operator,
			Summary: "Disable a real server, give it another weight, or clear both",
		}, s.setOverride),
	}
}

// A ServerOverride is the override of one real server in one virtual server.
type ServerOverride struct {
	status.ServerID
	status.Override
}

func overridesOf(all *status.Snapshot) (list []ServerOverride) {
	for _, v := range all.VirtualServers {
		for _, rs := range v.Servers {
			if rs.Override != nil {
				list = append(list, ServerOverride{status.ServerID{VirtualServer: v.Name, RealServer: rs.Name}, *rs.Override})
			}
		}
	}

	return list
}

// OverrideRequest sets or clears overrides. If disabled or weight is omitted, that setting stays as it is.
type OverrideRequest struct {
	status.ServerQuery
	Disabled *bool     `json:"disabled,omitempty"`
	Weight   *int32    `json:"weight,omitempty" jsonschema:"minimum=0,maximum=65535"`
	Clear    bool      `json:"clear,omitempty"` // first remove the server's existing override
	Reason   string    `json:"reason,omitempty"`
	Until    time.Time `json:"until,omitzero"` // when the override expires
}

func (s *Server) setOverride(ctx context.Context, o OverrideRequest) ([]status.ServerID, error) {
	if o.RealServer == "" {
		return nil, control.Invalid("real_server", "expected a server in real_server")
	}
	if o.Weight != nil && (*o.Weight < 0 || *o.Weight > 65535) {
		return nil, control.Invalid("weight", "weight %d: expected 0 to 65535", *o.Weight)
	}

	servers, err := s.Pools.Override(ctx, o.ServerQuery, causeOf(ctx), func(was status.Override) status.Override {
		if o.Clear {
			was = status.Override{}
		}
		if o.Disabled != nil {
			was.Disabled = *o.Disabled
		}
		if o.Weight != nil {
			was.Weight = o.Weight
		}

		was.Until = o.Until
		return was
	})
	if err == nil {
		control.Did(ctx, "%s %s", o.auditText(), o.RealServer)
	}

	return servers, err
}

// auditText describes the request for the audit log, such as "disabled". The server's name follows it.
func (o *OverrideRequest) auditText() string {
	var did []string
	if o.Clear {
		did = append(did, "cleared the override of")
	}

	if o.Disabled != nil {
		verb := "enabled"
		if *o.Disabled {
			verb = "disabled"
		}
		did = append(did, verb)
	}

	if o.Weight != nil {
		did = append(did, fmt.Sprintf("gave weight %d to", *o.Weight))
	}
	if did == nil {
		return "renewed the override of"
	}

	return strings.Join(did, " and ")
}
