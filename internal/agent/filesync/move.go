package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Moved says what drover files move-origin did.
type Moved struct {
	replica.Claim
	Was     replica.Claim `json:"was"`
	Servers []Outcome     `json:"servers"` // one with an error may not know yet
}

func (t *tree) moveOrigin(ctx context.Context, o Order, meter *progress.Meter) (any, error) {
	_, err := findServer(t.servers, o.Server)
	was := t.claim()
	switch {
	case err != nil:
	case o.Force && o.Server != t.self:
		err = fmt.Errorf("run this on %s: --force works only on the new origin", o.Server)
	case o.Force:
		err = t.replica.Seize()
	case was.Origin == o.Server:
	case was.Origin == t.self:
		err = t.handOver(ctx, o.Server, meter)
	default:
		meter.Begin("waiting for "+was.Origin+" to compare", 0, "")
		err = t.requestMove(ctx, was, o.Server)
	}

	if err != nil {
		return nil, err
	}

	outcomes, err := t.sync(ctx, t.links, meter)
	return Moved{t.claim(), was, outcomes}, err
}

func (t *tree) requestMove(ctx context.Context, claim replica.Claim, to string) error {
	var c *call
	l, err := t.link(claim.Origin)
	if err == nil {
		c, err = l.dialNow(ctx)
	}
	if err != nil {
		return fmt.Errorf("can't compare with the origin %s: %w. If it is gone, run this on %s with --force",
			claim.Origin, err, to)
	}
	defer c.Close()

	_, err = c.roundTrip(request{Op: opMove, Claim: claim, Server: to})
	if errors.Is(err, errLost) {
		return fmt.Errorf("%w. drover files status shows whether the origin has moved, once %s is back",
			err, claim.Origin)
	}

	return err
}

// handOver moves the tree's origin, where files are edited, to the named server (to), if that has
// the same files after a sync. It runs on the current origin, and tries up to three times while the
// tree keeps changing.
func (t *tree) handOver(ctx context.Context, to string, meter *progress.Meter) error {
	l, err := t.link(to)
	if err != nil {
		return err
	}

	for range 3 {
		err = t.tryHandOver(ctx, l, meter)
		if err == nil {
			return nil
		} else if !errors.Is(err, replica.ErrBusy) {
			break
		}
	}

	return fmt.Errorf("the origin stays %s: %w", t.claim().Origin, err)
}

func (t *tree) tryHandOver(ctx context.Context, l *link, meter *progress.Meter) error {
	generation := t.replica.Generation()
	outcomes, err := t.sync(ctx, []*link{l}, meter)
	if err := cmp.Or(err, firstError(outcomes)); err != nil {
		return err
	}

	outcomes, err = t.diff(ctx, []*link{l}, meter)
	if err := cmp.Or(err, firstError(outcomes)); err != nil {
		return err
	}

	switch found := outcomes[0].Differences; {
	case len(found) == 0:
		return t.replica.HandOver(l.Name, generation)
	case t.replica.Generation() != generation:
		return replica.ErrBusy
	default:
		return fmt.Errorf("%s differs in %s (%s): see drover files diff %s",
			l.Name, found[0].Path, found[0].What, t.Name)
	}
}
