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

const (
	restFactor = 12 // while applications write, a comparison rests this many times as long as it has worked
	minWork    = 20 * time.Millisecond
	maxRest    = 30 * time.Second
	idleRate   = 10 // commits a second, heartbeats included, up to which it does not rest
)

var errPrimaryMoved = errors.New("the primary has moved meanwhile: run drover mariadb verify again")

// A pacer makes a comparison give way to the applications and to the replicas.
type pacer struct {
	primary *server
	epoch   uint64
	working time.Time // since then

	busy     bool // in the last period
	period   time.Time
	position gtid.List // when that began
}

func newPacer(p *server) *pacer {
	return &pacer{primary: p, epoch: p.Record.Epoch, working: time.Now(), period: time.Now(), position: p.Applied}
}

func (p *pacer) rest(ctx context.Context, pause time.Duration) error {
	commits := p.position.Behind(p.primary.Applied)
	passed := time.Since(p.period)
	busy := float64(commits) > idleRate*max(passed.Seconds(), 1)
	if passed >= time.Second {
		p.busy = busy
		p.period = time.Now()
		p.position = p.primary.Applied
	}

	worked := time.Since(p.working)
	if worked < minWork && pause == 0 {
		return ctx.Err()
	}

	if busy || p.busy {
		pause = max(pause, min(restFactor*worked, maxRest))
	}

	p.working = time.Now().Add(pause)
	return sleep.For(ctx, pause)
}

// catchUp waits until the replica s has committed all that the primary has logged so far. The wait
// does not count as work.
func (p *pacer) catchUp(ctx context.Context, s *server, limit time.Duration) error {
	if err := p.primary.refresh(ctx); err != nil {
		return err
	}

	if !p.primary.leads(p.epoch) {
		return errPrimaryMoved
	}

	for deadline := time.Now().Add(limit); ; {
		begin := time.Now()
		s.awaitPosition(ctx, p.primary.Applied, min(time.Until(deadline), time.Second))
		p.working = p.working.Add(time.Since(begin))
		_ = s.refresh(ctx) // checkApplies reports it

		// s.applied includes a transaction that is logged, but not visible yet.
		if err := s.checkApplies(p.primary); err != nil || s.SlavePos.Behind(p.primary.Applied) == 0 {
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
