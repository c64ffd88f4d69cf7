package filesync

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// keepExpiring lets the origin of a shared tree drop the tombstones that all servers have, once for each rescan.
func (t *tree) keepExpiring(ctx context.Context) {
	for sleep.For(ctx, t.Rescan) == nil {
		if t.claim().Origin == t.self {
			if err := t.expire(ctx); err != nil { // a server is away, or runs an older Drover
				t.host.Log.Debug("tombstones stay", "tree", t.Name, "error", err)
			}
		}
	}
}

func (t *tree) expire(ctx context.Context) error {
	tombstones, err := t.replica.Records()
	tombstones = slices.DeleteFunc(tombstones, func(o replica.Offer) bool { return o.Kind != disk.Gone })
	if len(tombstones) == 0 {
		return err
	}

	var calls []*call
	for _, l := range t.links {
		c, err := l.dial(ctx, false)
		if err != nil {
			return err
		}
		defer c.Close()

		theirs, err := c.list(opRecords)
		tombstones = slices.DeleteFunc(tombstones, func(o replica.Offer) bool {
			return theirs[o.Path].Record != o.Record
		})
		if err != nil || len(tombstones) == 0 {
			return err
		}

		calls = append(calls, c)
	}

	round := t.replica.NextRound(tombstones)
	askAll := func(what op, offers []replica.Offer) error {
		for _, c := range calls {
			if _, err := c.roundTrip(request{Op: what, Claim: t.claim(), Round: round, Offers: offers}); err != nil {
				return err
			}
		}
		return nil
	}

	if err := errors.Join(t.prepareExpiry(round), askAll(opPrepare, nil)); err != nil {
		return err
	}

	for batch := range slices.Chunk(tombstones, batchNames) {
		if err := errors.Join(t.replica.Expire(round, batch), askAll(opExpire, batch)); err != nil {
			return err
		}
	}

	return nil
}

// prepareExpiry first waits for the offers that are on their way, because they may be older than the tombstones.
func (t *tree) prepareExpiry(round replica.Expiry) error {
	ctx, cancel := context.WithTimeout(t.ctx, alarmAfter)
	defer cancel()

	for _, l := range t.links {
		var first int
		l.update(func() { first = l.takes })

		for done := false; !done; l.update(func() { done = l.sending == 0 || l.takes != first }) {
			if err := sleep.For(ctx, 10*time.Millisecond); err != nil {
				return err
			}
		}
	}

	return t.replica.Prepare(round)
}
