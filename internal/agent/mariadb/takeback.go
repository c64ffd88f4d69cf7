package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// An unclaimedError means that a promotion failed before the chosen replica recorded itself as the primary in the table
// drover.state. The old primary may therefore take writes again.
type unclaimedError struct{ error }

func (e unclaimedError) Unwrap() error { return e.error }

// undoSwitchover undoes a failed switchover by making the old primary writable again. It returns
// the failure (cause) with the outcome appended. No server has committed since the old primary
// became read-only. It gets its previous semi-sync mode back, because an unreachable replica may
// yet be promoted, and must then not lack commits.
func (c *Cluster) undoSwitchover(ctx context.Context, old *server, replicas servers, mode topology.AloneMode, cause error) error {
	ctx = context.WithoutCancel(ctx)
	err := old.detach(ctx)
	if err == nil {
		err = old.refresh(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w; see drover mariadb status", errors.Join(cause, err))
	}

	replicas.inParallel(func(s *server) {
		if s.refresh(ctx) != nil || s.Writable {
			return
		}
		if !s.Follows(old.Address) || !s.Source.Running() {
			_ = c.repoint(ctx, s, old) // status shows one that does not follow
		}
		if mode == topology.NotAlone {
			_ = s.becomeWitness(ctx, old.Applied, connectLimit) // its agent tries again
		}
	})

	if err := old.openAsPrimary(ctx, mode); err != nil {
		return fmt.Errorf("%w; see drover mariadb status", errors.Join(cause, err))
	}

	return fmt.Errorf("%w; %s stays the primary", cause, old.Name)
}

// undoAlone reverts a failed attempt to let the primary p commit without a replica (Cluster.Alone).
// It returns p to its earlier state (before). Each former semi-sync replica (witnesses)
// acknowledges again once it has received what p committed in the meantime.
func undoAlone(ctx context.Context, p *server, before topology.Facts, witnesses servers) {
	ctx = context.WithoutCancel(ctx)
	if !before.Writable {
		_ = p.makeReadOnly(ctx) // status shows what is left
		_ = p.Exec(ctx, "SET GLOBAL event_scheduler=OFF")
	}

	_ = p.Exec(ctx, p.Spell("SET GLOBAL rpl_semi_sync_master_enabled=?"), before.SemiSync) // its agent does it too
	if p.refresh(ctx) == nil {
		witnesses.inParallel(func(s *server) { _ = s.becomeWitness(ctx, p.Applied, connectLimit) }) // its agent tries again
	}
}
