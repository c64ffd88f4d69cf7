package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// ClaimSuffix follows the key of a contender's entry in the key of its claim.
//
// A claim is a copy of the entry without a lease. A release deletes both keys, but the end of a lease deletes only the
// entry. So a claim without an entry shows every successor that a holder may still be working. This is the lock-delay of
// Burrows, "The Chubby lock service", Section 2.4. See docs/design/cluster.md.
const ClaimSuffix = ".claim"

// withDrift returns how long a successor waits until delay has surely passed on the holder's clock. chrony may speed a
// clock up or slow it down by a twelfth.
func withDrift(delay time.Duration) time.Duration { return delay + delay/10 }

// Sweep waits for the delay, and then deletes the claims of the lapsed contenders. It returns at once if there are none.
//
// A waiting contender does the same for its own queue. Sweep frees the names for which nobody waits that long.
func Sweep(ctx context.Context, s Store, contenders []Holder, delay time.Duration) error {
	if !slices.ContainsFunc(contenders, func(c Holder) bool { return c.Lapsed }) {
		return nil
	}

	if err := sleep.For(ctx, withDrift(delay)); err != nil {
		return err
	}

	return deleteLapsed(ctx, s, contenders)
}

// awaitClaim waits until the claim of a lapsed blocker changes. If the delay passes first, it deletes the claims of all
// lapsed contenders ahead, so that their delays don't add up.
func (h *Held) awaitClaim(ctx context.Context, blocker Holder, ahead []Holder) error {
	delay, cancel := context.WithTimeout(ctx, withDrift(h.options.Delay))
	defer cancel()

	changed := h.store.Await(delay, blocker.Key+ClaimSuffix, blocker.Version) == nil
	if changed || ctx.Err() != nil {
		return ctx.Err()
	}

	return deleteLapsed(ctx, h.store, ahead)
}

// deleteLapsed deletes the claims of the lapsed contenders, unless they have changed. It outlasts a lost quorum.
func deleteLapsed(ctx context.Context, s Store, contenders []Holder) error {
	var failures []error
	for _, c := range contenders {
		if !c.Lapsed {
			continue
		}

		// The condition on the entry tells a voter that the claim has no owner.
		claim := c.Key + ClaimSuffix
		deletion := Txn{If: map[string]Version{c.Key: 0, claim: c.Version}, Delete: []string{claim}}

		_, err := s.Commit(ctx, deletion)
		for errors.Is(err, ErrUnavailable) && sleep.For(ctx, retryPause) == nil {
			_, err = s.Commit(ctx, deletion)
		}

		if !errors.Is(err, ErrChanged) {
			failures = append(failures, err)
		}
	}

	return errors.Join(failures...)
}
