package lock

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// Sweep frees the locks whose leases have ended. If there are any, it first waits until their holders have surely stopped.
func Sweep(ctx context.Context, s store.Store) error {
	state, err := s.List(ctx, prefix)
	if err != nil {
		return err
	}

	return store.Sweep(ctx, s, store.Holders(state), TTL)
}

// AllDelayed reports whether every lock would stay taken for TTL after its lease. The locks of Drover 0.4.0 would not.
func AllDelayed(ctx context.Context, s store.Store) (bool, error) {
	state, err := s.List(ctx, prefix)
	if err != nil {
		return false, err
	}

	return !slices.ContainsFunc(store.Holders(state), func(h store.Holder) bool { return !h.Claimed }), nil
}
