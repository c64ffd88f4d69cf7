package report

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Routes returns the routes for the agent's local socket. Directors can't reach them.
func (p *part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{Pattern: "POST /v1/drain", Name: "drainMachine", Role: control.Operator, Summary: "Ask the directors to drain this server, and wait"}, p.beginDrain),
		control.Typed(control.Op{Pattern: "DELETE /v1/drain", Name: "cancelDrain", Role: control.Operator, Summary: "Take new connections again"}, p.cancelDrain),
		control.Typed(control.Op{Pattern: "GET /v1/unused", Name: "listUnused", Role: control.Reader, Summary: "List the database servers that a director would send no writes"}, p.listUnused),
	}
}

// A DrainRequest is the optional body of POST /v1/drain.
type DrainRequest struct {
	KeepRoles bool `json:"keep_roles,omitempty"` // the server stays the database's primary, which is then no problem
}

func (p *part) beginDrain(ctx context.Context, in DrainRequest) (DrainStatus, error) {
	p.mu.Lock()
	timeout := p.settings.drainTimeout
	p.mu.Unlock()

	if timeout == 0 {
		return DrainStatus{}, control.Conflict("this agent does not drain: expected a block directors { } in drover.conf, without drain_timeout 0")
	}

	p.keepsRoles.Store(in.KeepRoles)

	if p.drain.begin(timeout) {
		p.host.Emit(daemon.Event{
			State:   "DRAINING",
			Message: "asking the directors to drain this server, for up to " + timeout.String(),
		})
	}

	control.Did(ctx, "asked for a drain")

	s := p.drain.wait(ctx)
	if err := s.Err(); err == nil {
		p.host.Emit(daemon.Event{State: "DRAINED", Message: "the directors have drained this server"})
	} else if !errors.Is(err, errCancelled) {
		p.host.Emit(daemon.Event{State: "UNDRAINED", Message: "not drained: " + err.Error()})
	}

	return s, nil
}

func (p *part) cancelDrain(ctx context.Context, _ control.None) (DrainStatus, error) {
	p.keepsRoles.Store(false)
	if p.drain.cancel() {
		control.Did(ctx, "cancelled the drain")
	}
	return p.drain.status(), nil
}
