package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// An unconfirmedError is the failure of a write that may still take effect.
type unconfirmedError struct {
	error
	roster []byte
}

func (e unconfirmedError) Unwrap() error { return e.error }

// Revoke removes a machine from the roster, whatever the store does. It tries the store until ctx ends. Then it changes
// the roster on this director's disk, from where the members fetch it, and returns the store's error as offline.
func (s *Session) Revoke(ctx context.Context, id string) (offline, err error) {
	if _, err := s.asDirector(); err != nil {
		return nil, err
	}

	remove := func(r *Roster) error {
		r.Remove(id)
		return nil
	}

	var sent unconfirmedError
	for again := true; again; again = sleep.For(ctx, pollInterval) == nil {
		_, offline = s.ChangeRoster(ctx, remove)
		if offline == nil {
			return nil, nil
		}
		errors.As(offline, &sent)
	}

	// The store may have taken that version, and then a second one would be a fork.
	if s.AcceptRoster(sent.roster) != nil || !slices.Contains(s.Roster().Revoked, id) {
		_, err = s.ChangeRosterOffline(remove)
	}

	return offline, err
}
