package mariadb

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

// directors is the agent's part that the directors poll.
type directors interface {
	// Unused returns the database servers that a director would send no writes to.
	Unused(context.Context) (wire.Unused, error)
	// LastUnused is Unused without the wait for each director's next poll.
	LastUnused() wire.Unused
}

func (p *part) lastUnused() wire.Unused {
	if d, ok := p.host.Part("directors").(directors); ok {
		return d.LastUnused()
	}
	return nil
}

func (p *part) stepDownRoute() control.Route {
	op := control.Op{
		Pattern: "POST /v1/mariadb/step-down",
		Name:    "stepDown",
		Role:    control.Operator,
		Summary: "Move the primary away from this server",
	}

	return control.Typed(op, func(ctx context.Context, _ control.None) (Move, error) {
		move, err := p.stepDown(ctx)
		if err != nil {
			return move, control.Conflict("%s", err)
		}
		if move.Changed {
			control.Did(ctx, "moved the primary to %s", move.To)
		}

		return move, nil
	})
}

// Leave moves the primary away before this machine leaves the cluster.
func (p *part) Leave(ctx context.Context) error {
	_, err := p.stepDown(ctx)
	return err
}

func (p *part) stepDown(ctx context.Context) (Move, error) {
	config := p.config.Load()
	if config == nil || !config.AutoFailover {
		return Move{}, nil
	}

	c, err := Open(*config, nil)
	if errors.Is(err, errNoSecret) {
		return Move{}, nil
	}
	if err != nil {
		return Move{}, err
	}
	defer c.Close()

	// A switchover that is cut short would leave the site without a primary.
	move, err := c.StepDown(context.WithoutCancel(ctx), func(ctx context.Context) (list wire.Unused) {
		if d, ok := p.host.Part("directors").(directors); ok {
			list, _ = d.Unused(ctx) // fails only if ctx ends
		}
		return list
	})

	name := c.self.Name
	if err != nil {
		p.host.Emit(daemon.Event{State: "STAYS", Subject: name, Message: name + " could not step down: " + err.Error()})
	} else if move.Changed {
		p.host.Emit(daemon.Event{
			State:   "STEPPED_DOWN",
			Subject: name,
			Message: name + " has stepped down, and " + move.To + " is the primary",
		})
	}

	return move, err
}
