package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

const (
	documentPrefix = "doc/"
	// MaxDocumentSize is the limit for a document's data, in bytes.
	MaxDocumentSize = 1 << 20
	// maxDocuments lets one transaction depend on all documents: etcd takes 128 conditions.
	maxDocuments = 100
)

// A Document is one version of a value that a director has signed.
type Document struct {
	Data   []byte
	Serial int64 // 0 if it was never written. It also grows when the same data is encrypted for new members
	Era    int64 // grows with Overrule, after which Serial may be lower than before
	By     string
	ByID   string
	At     time.Time // by the signer's clock
	Err    error     // set by Follow where Read would return an error
}

// Read returns the newest version of a document. If the store is away or can't be believed, Read returns the version
// on disk together with the error.
func (s *Session) Read(ctx context.Context, name string) (Document, error) {
	if err := checkDocumentName(name); err != nil {
		return Document{}, err
	}
	f := s.fetch(ctx, name)
	d := s.open(name, f.newest, f.err)
	return d, d.Err
}

// Stored returns the version of a document that is on disk, without asking the store. The session keeps it up to date.
func (s *Session) Stored(name string) (Document, error) {
	if err := checkDocumentName(name); err != nil {
		return Document{}, err
	}
	v, err := s.stored(name)
	d := s.open(name, v, err)
	return d, d.Err
}

// Write signs and stores the version that follows previous, or returns store.ErrChanged if previous is not the newest.
// With readers, only machines of those roles and directors can read the data. After store.ErrUnavailable, the version
// may still take effect.
func (s *Session) Write(ctx context.Context, name string, data []byte, previous Document, readers ...Role) (Document, error) {
	if name == rosterName || name == authorityName {
		return Document{}, fmt.Errorf("the document %s belongs to the cluster itself", name)
	}
	if len(data) > MaxDocumentSize {
		return Document{}, fmt.Errorf("document %s has %d bytes: expected at most %d", name, len(data), MaxDocumentSize)
	}

	if err := checkDocumentName(name); err != nil {
		return Document{}, err
	}

	v, err := s.write(ctx, name, data, previous, readers)
	if err != nil {
		return Document{}, fmt.Errorf("document %s: %w", name, err)
	}

	return Document{Data: slices.Clone(data), Serial: v.Serial, Era: v.Era, By: v.ByName, ByID: v.By, At: v.At}, nil
}

func (s *Session) write(ctx context.Context, name string, data []byte, previous Document, readers []Role) (signed.Version, error) {
	if _, err := s.asDirector(); err != nil {
		return signed.Version{}, err
	}

	for attempt := 1; ; attempt++ {
		roster := s.fetch(ctx, rosterName)
		if err := roster.blocks(); err != nil {
			return signed.Version{}, fmt.Errorf("roster: %w", err)
		}

		old := s.fetch(ctx, name)
		if err := old.blocks(); err != nil {
			return signed.Version{}, err
		}

		if old.newest.Serial != previous.Serial || old.newest.Era != previous.Era {
			return signed.Version{}, store.ErrChanged
		}

		if names, _ := s.storedNames(); old.newest.Serial == 0 && len(names) >= maxDocuments {
			return signed.Version{}, fmt.Errorf("a cluster has at most %d documents", maxDocuments)
		}

		h := old.newest.Next()
		if old.newest.Serial == 0 { // members may have one by this name from before a restore
			h.Era = roster.newest.Era
		}

		v, err := s.seal(name, h, data, readers)
		if err != nil {
			return signed.Version{}, err
		}

		// The condition on the roster keeps a signer or a reader out that has just been removed.
		err = s.commit(ctx, v, map[string]store.Version{
			documentPrefix + rosterName: roster.version,
			documentPrefix + name:       old.version,
		})
		if !errors.Is(err, store.ErrChanged) || attempt == maxAttempts {
			return v, err
		}
	}
}

// commit puts v into the store, and then on disk.
func (s *Session) commit(ctx context.Context, v signed.Version, conditions map[string]store.Version) error {
	if _, err := s.store.Commit(ctx, store.Txn{If: conditions, Put: map[string][]byte{documentPrefix + v.Name: v.Raw}}); err != nil {
		return err
	}

	_, _, err := s.accept(v.Name, v.Raw)
	if errors.Is(err, ErrRemoved) { // the watch was quicker to see that this director has removed itself
		return nil
	}

	return err
}

// asDirector returns the roster if this machine may sign.
func (s *Session) asDirector() (*view, error) {
	now, err := s.reload()
	if err = cmp.Or(err, s.Err()); err != nil {
		return nil, err
	}

	if m, _ := now.roster.byID(s.self.ID); !m.Has(Director) {
		return nil, ErrNotDirector
	}

	return now, nil
}

// A fetched is the outcome of asking the store for a document.
type fetched struct {
	newest  signed.Version // verified, and on disk
	version store.Version
	err     error
}

// blocks returns the error unless a director can write over what the store has.
func (f fetched) blocks() error {
	if errors.Is(f.err, ErrStale) || errors.Is(f.err, ErrForged) {
		return nil
	}
	return f.err
}

func (s *Session) fetch(ctx context.Context, name string) fetched {
	// Only what was on disk before the request can prove the store stale.
	before, err := s.stored(name)
	if err != nil {
		return fetched{err: err}
	}

	value, err := s.store.Get(ctx, documentPrefix+name)
	if err != nil {
		return fetched{newest: before, err: err}
	}

	if name != rosterName && len(value.Data) > 0 && string(value.Data) != string(before.Raw) {
		// Its signer may have joined or left a moment ago.
		if err := s.fetch(ctx, rosterName).err; errors.Is(err, store.ErrUnavailable) || ctx.Err() != nil {
			return fetched{newest: before, err: cmp.Or(err, ctx.Err())}
		}
	}

	return s.judge(name, before, value)
}

// judge accepts a value that the store returned while before was on disk.
func (s *Session) judge(name string, before signed.Version, value store.Value) fetched {
	newest, order, err := s.accept(name, value.Data)
	if err == nil && order == signed.Older {
		if v, _ := signed.Parse(value.Data); v.Compare(before) == signed.Older {
			err = ErrStale
		}
	}

	return fetched{newest, value.Version, err}
}

func checkDocumentName(name string) error {
	if !documentName.MatchString(name) {
		return fmt.Errorf("document %.90q: expected a name of up to 80 letters, digits and ._/-", name)
	}
	return nil
}
