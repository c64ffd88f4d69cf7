package api

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) drainRoutes() []control.Route {
	return []control.Route{
		control.Typed(startDrain.Op, s.drainAndDisable),
		getDrain.route(),
		changing(control.Op{
			Pattern: "DELETE /v1/drain",
			Name:    "undrainServer",
			Role:    control.Operator,
			Summary: "Bring a drained server back with its earlier weight",
		}, s.undrain, func(in rules.ServerName) string { return "brought back " + in.String() }).route(),
		finishDrain.route(),
		setWeight.route(),
	}
}

// Operations that drain a real server or change its weight.
var (
	startDrain = changing(control.Op{
		Pattern: "POST /v1/drain",
		Name:    "drainServer",
		Role:    control.Operator,
		Summary: "Send a real server no new connections; open ones go on",
	}, noContext(stopServer), func(in DrainRequest) string { return "began to drain " + in.String() })

	getDrain = reading(control.Op{
		Pattern: "GET /v1/drain",
		Name:    "getDrain",
		Role:    control.Reader,
		Summary: "Show how many connections a real server has left",
	}, oneAtATime(noContext(drainState)))

	finishDrain = changing(control.Op{
		Pattern: "POST /v1/drain/reset",
		Name:    "resetConnections",
		Role:    control.Operator,
		Summary: "Reset the connections that a drained server has left",
	}, resetServer, func(in rules.ServerName) string { return "reset the connections of " + in.String() })

	setWeight = changing(control.Op{
		Pattern: "PUT /v1/weight",
		Name:    "setWeight",
		Role:    control.Operator,
		Summary: "Set a weight in the data path, as ipvsadm does; for a configured server, use an override",
	}, noOutput(setServerWeight), func(in WeightRequest) string {
		return fmt.Sprintf("gave weight %d to %s", in.Weight, in.ServerName)
	})
)

// A DrainRequest names the server to drain. If it is in the director's configuration, it is also
// disabled by an override, so that it stays drained across health changes, reloads and restarts.
type DrainRequest struct {
	rules.ServerName
	Last       bool   `json:"last,omitempty"`        // drain it even if no other server takes connections
	NoOverride bool   `json:"no_override,omitempty"` // change the data path alone, as "drover drain" does
	Reason     string `json:"reason,omitempty"`
}

// A WeightRequest sets the weight of a real server in the data path.
type WeightRequest struct {
	rules.ServerName
	Weight   int32  `json:"weight" jsonschema:"minimum=0"`
	IfWeight *int32 `json:"if_weight,omitempty"` // refuse with 409 unless the server has this weight
}

func targetOf(n rules.ServerName) (t drain.Target, err error) {
	t.Service, t.Server, err = n.Parse()
	return t, err
}

func stopServer(in DrainRequest) (drain.State, error) {
	t, err := targetOf(in.ServerName)
	if err == nil {
		err = t.Stop(in.Last)
	}
	if err != nil {
		return drain.State{}, err
	}

	return t.Look()
}

func drainState(in rules.ServerName) (drain.State, error) {
	t, err := targetOf(in)
	if err != nil {
		return drain.State{}, err
	}
	return t.Look()
}

func resetServer(ctx context.Context, in rules.ServerName) (drain.Result, error) {
	t, err := targetOf(in)
	if err != nil {
		return drain.Result{}, err
	}
	return t.Finish(ctx)
}

func setServerWeight(in WeightRequest) error {
	t, err := targetOf(in.ServerName)
	if err != nil {
		return err
	}

	if in.Weight < 0 {
		return control.Invalid("weight", "weight %d: expected 0 or more", in.Weight)
	}

	return t.SetWeight(in.IfWeight, in.Weight)
}

// Stop begins to drain a real server by setting its weight to 0, without an override. It refuses to
// drain the last server that takes connections, unless last is true. It implements drain.Steps.
func (d *DataPath) Stop(ctx context.Context, t drain.Target, last bool) error {
	_, err := startDrain.Call(ctx, d, DrainRequest{
		ServerName: rules.NameServer(t.Service, t.Server),
		Last:       last,
		NoOverride: true,
	})
	return err
}

// Look returns whether a real server is draining, its weights, and how many connections are still open. It
// implements drain.Steps.
func (d *DataPath) Look(ctx context.Context, t drain.Target) (drain.State, error) {
	return getDrain.Call(ctx, d, rules.NameServer(t.Service, t.Server))
}

// Finish ends a drain by resetting the connections that the real server still has. It implements drain.Steps.
func (d *DataPath) Finish(ctx context.Context, t drain.Target) (drain.Result, error) {
	return finishDrain.Call(ctx, d, rules.NameServer(t.Service, t.Server))
}

// SetWeight sets a real server's weight and clears its draining flag. If the argument "from" is not
// nil, it fails unless that is the current weight. It implements drain.Steps.
func (d *DataPath) SetWeight(ctx context.Context, t drain.Target, from *int32, to int32) error {
	_, err := setWeight.Call(ctx, d, WeightRequest{rules.NameServer(t.Service, t.Server), to, from})
	return err
}
