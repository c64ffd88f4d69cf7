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

// undoSwitchover makes the old primary writable again, after a promotion has failed with an unclaimedError. It returns
// cause with the outcome appended.
func (c *Cluster) undoSwitchover(
	ctx context.Context, old, next *server, replicas servers, mode topology.AloneMode, cause error,
) error {
	ctx = context.WithoutCancel(ctx)

	// Only one server of a pair may be a witness. Whether a silent server has taken that role, nobody can find out.
	if len(c.servers) == 2 && old.refresh(ctx) != nil {
		return fmt.Errorf("%s stopped answering after %s had all its commits.\n"+
			"Bring %[1]s back and run the command again. If %[1]s is dead, run:\n"+
			"  drover mariadb failover --to %[2]s --accept-loss", old.Name, next.Name)
	}

	if err := c.reinstate(ctx, old, replicas, mode); err != nil {
		return fmt.Errorf("%w; see drover mariadb status", errors.Join(cause, err))
	}
	return fmt.Errorf("%w; %s stays the primary", cause, old.Name)
}

// reinstate gives the old primary its replicas and its writes back. No server may have committed since it became
// read-only.
func (c *Cluster) reinstate(ctx context.Context, old *server, replicas servers, mode topology.AloneMode) error {
	// The promotion may have made the old primary a replica already.
	if err := old.detach(ctx); err != nil {
		return err
	}
	if err := old.refresh(ctx); err != nil {
		return err
	}

	// A replica that fails here shows in the status, and its agent tries again to make it a witness.
	replicas.inParallel(func(s *server) {
		if err := s.refresh(ctx); err != nil || s.Writable {
			return
		}

		if !s.Follows(old.Address) || !s.Source.Running() {
			_ = c.repoint(ctx, s, old)
		}
		if mode == topology.NotAlone {
			_ = s.becomeWitness(ctx, old.Applied, connectLimit)
		}
	})

	// The previous mode applies even if no replica is back. An unreachable replica may yet be promoted, and must then
	// not lack commits.
	return old.openAsPrimary(ctx, mode)
}
