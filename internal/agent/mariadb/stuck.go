package mariadb

import (
	"context"
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// stuckAfter is how long a commit may wait for the acknowledgement of a replica that has already
// received it, before the commit counts as stuck.
const stuckAfter = time.Second

// holdsUp reports whether a commit on the primary p waits for a semi-sync acknowledgement from the
// replica s, although s has already received it.
func (s *server) holdsUp(p *server) bool {
	acknowledges := s.Follows(p.Address) && s.Witness && s.Acking && s.Source.Connected()
	receivedAll := s.Received().Behind(p.Applied) == 0

	return p.Waiting && acknowledges && receivedAll
}

// unstick frees commits on the primary p that the replica s received before it reconnected. The
// replica never acknowledges such commits, and they block all later commits. It reports whether any
// commit was stuck. The caller must hold the advisory lock (GET_LOCK) of s.
//
// Only turning semi-sync off on p frees them, and a few more commits may slip through before it is on again. So s stops
// being a semi-sync replica until it has received those commits too.
func (s *server) unstick(ctx context.Context, p *server) (bool, error) {
	if err := p.refresh(ctx); err != nil {
		return false, err
	}

	before := p.Applied
	err := session.Poll(ctx, stuckAfter, func() (bool, error) {
		err := errors.Join(s.refresh(ctx), p.refresh(ctx))
		return !s.holdsUp(p) || before.Behind(p.Applied) > 0, err
	})
	if !errors.Is(err, session.ErrTooSlow) {
		return false, err
	}

	if err := s.setWitness(ctx, false); err != nil {
		return true, err
	}

	if err := errors.Join(p.dialect.cycleSemiSync(ctx, p), p.refresh(ctx)); err != nil {
		return true, err
	}

	return true, s.becomeWitness(ctx, p.Applied, connectLimit)
}

func (mariaDB) cycleSemiSync(ctx context.Context, p *server) error {
	// The server finishes a compound statement even if we die.
	return p.Do(ctx, "free its commits", `IF @@rpl_semi_sync_master_enabled THEN
		SET GLOBAL rpl_semi_sync_master_enabled=0; DO SLEEP(0.01); SET GLOBAL rpl_semi_sync_master_enabled=1; END IF`)
}
