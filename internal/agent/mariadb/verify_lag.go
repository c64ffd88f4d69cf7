package mariadb

import (
	"context"
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

var errPrimaryMoved = errors.New("the primary has moved meanwhile: run drover mariadb verify again")

// catchUp waits until the replica s has committed all that the primary p has logged so far.
func (s *server) catchUp(ctx context.Context, p *server, epoch uint64, limit time.Duration) error {
	if err := p.refresh(ctx); err != nil {
		return err
	}

	if !p.leads(epoch) {
		return errPrimaryMoved
	}

	for deadline := time.Now().Add(limit); ; {
		s.awaitPosition(ctx, p.Applied, min(time.Until(deadline), time.Second))
		_ = s.refresh(ctx) // checkApplies reports it

		// s.applied includes a transaction that is logged, but not visible yet.
		if err := s.checkApplies(p); err != nil || s.SlavePos.Behind(p.Applied) == 0 {
			return err
		}

		if time.Until(deadline) <= 0 {
			return compare.ErrLagging
		}

		if err := sleep.For(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

// awaitPosition only spares the server some polls. The caller must check the position.
func (s *server) awaitPosition(ctx context.Context, position gtid.List, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit+session.AnswerTimeout)
	defer cancel()
	_ = s.Exec(ctx, s.Spell("DO MASTER_GTID_WAIT(?, ?)"), position.String(), max(limit.Seconds(), 0.001)) // for MySQL, 0 is no limit
}

// leads reports whether s is still the writable primary of an epoch.
func (s *server) leads(epoch uint64) bool { return s.Writable && s.Record.Epoch == epoch }
