package offer

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Remove withdraws the offer once its block has left drover.conf. Without a quorum it only warns,
// so that the package can still be removed.
func (p *part) Remove() error {
	p.Set(settings{})

	if err := p.publishNow(context.Background()); err != nil {
		p.host.Emit(daemon.Event{
			State:   "FAILED",
			Level:   slog.LevelWarn,
			Message: fmt.Sprintf("can't withdraw the offer: %v; run drover server forget on a director", err),
		})
	}

	return nil
}

// Leave marks the machine as away before it leaves the cluster. The roster then removes it from the
// pools, so a leave that fails later on costs no server.
func (p *part) Leave(ctx context.Context) error {
	_, err := p.markAway(ctx, true)
	return err
}

// Routes returns the routes with which "drover agent drain" announces a shutdown, and takes that back.
func (p *part) Routes() []control.Route {
	route := func(op control.Op, away bool) control.Route {
		op.Role = control.Operator
		return control.Typed(op, func(ctx context.Context, _ control.None) (Status, error) {
			return p.markAway(ctx, away)
		})
	}

	return []control.Route{
		route(control.Op{
			Pattern: "PUT /v1/offer/away",
			Name:    "markAway",
			Summary: "Tell the directors that this server is away",
		}, true),
		route(control.Op{
			Pattern: "DELETE /v1/offer/away",
			Name:    "markBack",
			Summary: "Tell the directors that this server is back",
		}, false),
	}
}

// markAway sets the mark, and returns once the store has it. After an error, Run keeps trying.
func (p *part) markAway(ctx context.Context, away bool) (s Status, err error) {
	changed := false
	p.update(func() {
		changed = len(p.status.Names) > 0 && p.status.Away != away
		if changed {
			p.status.Away = away
		}
		s = p.status
	})

	if !changed {
		return s, nil
	}

	if err = p.publishNow(ctx); err != nil {
		p.update(func() { p.wake() })
	}

	return s, err
}
