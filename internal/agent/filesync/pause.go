package filesync

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// EndPause carries out a director's order about paused deletions, as drover files confirm or drover files heal does.
func (p *part) EndPause(ctx context.Context, d wire.Deletions, meter *progress.Meter) error {
	t, err := p.tree(d.Tree)
	if err != nil {
		return err
	}

	if d.Confirm {
		_, err = t.replica.Confirm()
		return err
	}

	result, err := t.heal(ctx, Order{}, meter)
	if healed, _ := result.(Healed); err == nil && healed.Left > 0 {
		return fmt.Errorf("%d of %d files have not come back yet: the agent keeps asking",
			healed.Left, healed.Left+healed.Healed)
	}

	return err
}
