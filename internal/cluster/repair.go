package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

type named struct {
	name string
	fetched
	raw []byte // what the store has
}

// fetchAll is fetch for all documents, with one request. The roster comes first.
func (s *Session) fetchAll(ctx context.Context) ([]named, error) {
	before := map[string]signed.Version{}
	for _, name := range s.namesWith(store.State{}) {
		before[name], _ = s.stored(name) // judge reports a damaged one
	}

	state, err := s.store.List(ctx, documentPrefix)
	if err != nil {
		return nil, err
	}

	var all []named
	for _, name := range s.namesWith(state) {
		value := state.Find(documentPrefix + name)
		all = append(all, named{name, s.judge(name, before[name], value), value.Data})
	}

	return all, nil
}

// Repair puts the documents from disk into a store that has lost them or has older ones. Any member
// can do that. A director also replaces forgeries, and encrypts documents for their current
// readers. Repair returns what remains wrong.
func (s *Session) Repair(ctx context.Context) error {
	all, err := s.fetchAll(ctx)
	if err != nil {
		return err
	}

	_, err = s.asDirector()
	director := err == nil
	var faults []error
	for _, f := range all {
		err := f.err
		switch forged := director && errors.Is(err, ErrForged); {
		case forged && f.newest.Serial == 0 && all[0].err == nil:
			err = store.Delete(ctx, s.store, documentPrefix+f.name, f.version)
		case !forged && !errors.Is(err, ErrStale) || f.newest.Serial == 0:
		case f.name == rosterName || s.current().roster.authorizes(f.newest): // or a director would delete it again
			_, err = store.Put(ctx, s.store, documentPrefix+f.name, f.newest.Raw, f.version)
		}

		if errors.Is(err, store.ErrUnavailable) {
			return err
		}
		if err != nil && !errors.Is(err, store.ErrChanged) { // another member was quicker
			faults = append(faults, fmt.Errorf("document %s: %w", f.name, err))
		}
	}

	if director {
		faults = append(faults, s.reencrypt(ctx))
	}

	return errors.Join(faults...)
}

// CheckRepair returns nil if any member may replace old with raw in the store: a director has
// signed raw, it is newer than old, and this machine knows no newer version.
func (s *Session) CheckRepair(name string, old, raw []byte) error {
	if err := checkDocumentName(name); err != nil {
		return err
	}

	before, _ := signed.Parse(old) // what is no document counts as missing
	v, _ := signed.Parse(raw)
	newest, _, err := s.accept(name, raw)
	if err != nil || v.Hash != newest.Hash || v.Compare(before) != signed.Newer {
		return fmt.Errorf("document %s: expected a newer version that a director has signed", name)
	}

	return nil
}

// reencrypt writes a new version of each document that is encrypted for other machines than its readers.
func (s *Session) reencrypt(ctx context.Context) error {
	names, err := s.storedNames()
	faults := []error{err}
	for _, name := range names {
		err := store.ErrChanged
		for attempt := 0; errors.Is(err, store.ErrChanged) && attempt < maxAttempts; attempt++ {
			err = s.reencryptOne(ctx, name)
		}
		if errors.Is(err, store.ErrUnavailable) {
			return err
		} else if err != nil {
			faults = append(faults, fmt.Errorf("document %s: %w", name, err))
		}
	}

	return errors.Join(faults...)
}

func (s *Session) reencryptOne(ctx context.Context, name string) error {
	v, err := s.stored(name)
	if err != nil || len(v.Readers) == 0 {
		return err
	}

	readers := convert[Role](v.Readers)
	if _, hash := s.current().roster.recipients(readers); hash == v.Recipients {
		return nil
	}

	data, err := s.Decrypt(v.Payload)
	if err == nil {
		_, err = s.write(ctx, name, data, Document{Serial: v.Serial, Era: v.Era}, readers)
	}

	return err
}

// Overrule makes this director's documents the valid ones, with change applied to the roster if it is not nil. They
// begin a new era, which members accept whatever they have. It is an operator's way out of a fork, and the last step
// after Import. Changes that this director has not seen are lost, except that no member forgets a revocation.
func (s *Session) Overrule(ctx context.Context, change func(*Roster) error) error {
	if _, err := s.asDirector(); err != nil {
		return err
	}

	all, err := s.fetchAll(ctx)
	if err != nil {
		return err
	}

	for _, f := range all {
		if f.newest.Serial == 0 {
			continue
		}
		if err := s.overrule(ctx, f, change); err != nil {
			return fmt.Errorf("document %s: %w", f.name, err)
		}
	}

	return nil
}

func (s *Session) overrule(ctx context.Context, f named, change func(*Roster) error) error {
	now, err := s.asDirector()
	if err != nil {
		return err
	}

	// The clock puts it after eras that a director from a backup does not know of.
	h := signed.Header{Era: max(f.newest.Era+1, time.Now().UnixMilli()), Serial: f.newest.Serial + 1}
	other, _ := signed.Parse(f.raw)
	if errors.Is(f.err, ErrForked) {
		h.Serial = max(h.Serial, other.Serial+1)
	}

	var v signed.Version
	if f.name == rosterName {
		v, err = s.nextRoster(now, h, func(r *Roster) error {
			r.Invitations = nil // they may have been used in what is lost
			if change == nil {
				return nil
			}
			return change(r)
		})
	} else if d := s.open(f.name, f.newest, nil); d.Err != nil {
		err = errors.Unwrap(d.Err)
	} else {
		v, err = s.seal(f.name, h, d.Data, convert[Role](f.newest.Readers))
	}

	if err != nil {
		return err
	}

	return s.commit(ctx, v, nil)
}
