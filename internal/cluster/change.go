package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// maxAttempts bounds the retries of a write that loses against others.
const maxAttempts = 16

// ChangeRoster applies change to the newest roster and stores the result, unless it is the same. change may run several
// times. A machine that it drops is revoked. Afterwards, documents are encrypted for their new readers; if that fails,
// Repair completes it.
func (s *Session) ChangeRoster(ctx context.Context, change func(*Roster) error) (Roster, error) {
	if _, err := s.asDirector(); err != nil {
		return Roster{}, err
	}

	err := store.ErrChanged
	for attempt := 0; errors.Is(err, store.ErrChanged) && attempt < maxAttempts; attempt++ {
		err = s.changeRoster(ctx, change)
	}
	if err != nil {
		return Roster{}, err
	}

	_ = s.reencrypt(ctx) // the change has happened all the same
	return s.Roster(), nil
}

func (s *Session) changeRoster(ctx context.Context, change func(*Roster) error) error {
	all, err := s.fetchAll(ctx)
	if err != nil {
		return err
	}

	if err := all[0].blocks(); err != nil {
		return fmt.Errorf("roster: %w", err)
	}

	now, err := s.asDirector()
	if err != nil {
		return err
	}

	v, err := s.nextRoster(now, now.version.Next(), change)
	if err != nil || bytes.Equal(v.Payload, now.version.Payload) {
		return err
	}

	conditions := map[string]store.Version{documentPrefix + rosterName: all[0].version}
	if len(v.Succession) > len(now.version.Succession) { // what a leaving director signs meanwhile would not be vouched for
		for _, f := range all[:min(len(all), maxDocuments)] {
			conditions[documentPrefix+f.name] = f.version
		}
	}

	err = s.commit(ctx, v, conditions)
	if errors.Is(err, store.ErrUnavailable) {
		return unconfirmedError{err, v.Raw}
	}

	return err
}

// ChangeRosterOffline is ChangeRoster without the store, for a cluster that has lost its quorum. Repair and
// AcceptRoster spread the result. If another director has changed the roster unseen, that is a fork.
func (s *Session) ChangeRosterOffline(change func(*Roster) error) (Roster, error) {
	now, err := s.asDirector()
	if err != nil {
		return Roster{}, err
	}

	v, err := s.nextRoster(now, now.version.Next(), change)
	if err == nil {
		err = s.AcceptRoster(v.Raw)
	}

	return s.Roster(), err
}

// nextRoster returns the signed result of a change.
func (s *Session) nextRoster(now *view, h signed.Header, change func(*Roster) error) (signed.Version, error) {
	r := now.roster.clone()
	if change != nil {
		if err := change(&r); err != nil {
			return signed.Version{}, err
		}
	}

	if err := r.revokeAndCheck(now.roster); err != nil {
		return signed.Version{}, err
	}

	directors := r.directors()
	if !directors.Equal(now.version.Succession.Directors()) {
		if err := s.vouch(&r); err != nil {
			return signed.Version{}, err
		}
	}

	payload, err := json.Marshal(r)
	if err != nil {
		return signed.Version{}, err
	}

	h.Succession = now.version.Succession.Extend(s.self.SigningKey, s.self.ID, directors, payload)
	return s.self.seal(now.roster, rosterName, h, payload, nil)
}

// vouch lists in r the documents whose signers are not among its directors.
func (s *Session) vouch(r *Roster) error {
	names, err := s.storedNames()
	if err != nil {
		return err
	}

	vouched := map[string]string{}
	directors := r.directors()
	maps.Copy(vouched, r.Vouched)

	for _, name := range names[1:] {
		v, err := s.stored(name)
		if err != nil {
			return err
		}

		delete(vouched, name)
		if directors[v.By] == nil {
			vouched[name] = v.Hash
		}
	}

	r.Vouched = vouched
	return nil
}

// SignedRoster returns the roster in the form that AcceptRoster takes.
func (s *Session) SignedRoster() []byte { return bytes.Clone(s.current().version.Raw) }

// AcceptRoster verifies a roster from any source, and stores it if it is newer. It may return ErrForged or ErrForked.
func (s *Session) AcceptRoster(raw []byte) error {
	if _, _, err := s.accept(rosterName, raw); err != nil {
		return fmt.Errorf("roster: %w", err)
	}
	return nil
}
