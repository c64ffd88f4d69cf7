package cluster

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// Follow yields a document from disk, and again whenever it or its Err changes. If there is none on disk, Follow first
// waits until the store has answered or failed. It ends with ctx or the session.
func (s *Session) Follow(ctx context.Context, name string) iter.Seq[Document] {
	return func(yield func(Document) bool) {
		if err := checkDocumentName(name); err != nil {
			yield(Document{Err: err})
			return
		}

		var last string
		var newest signed.Version
		for range s.changes(ctx) {
			s.mu.Lock()
			watched := s.watched
			fault := cmp.Or(s.away, s.faults[name])
			s.mu.Unlock()

			v, err := s.stored(name)
			if !s.stillMember() { // a wiped folder is not an empty document
				return
			}

			fault = cmp.Or(err, fault)
			if v.Serial > 0 {
				newest = v
			}

			if state := fmt.Sprint(newest.Hash, fault); state != last && (watched || newest.Serial > 0) {
				last = state
				if !yield(s.open(name, newest, fault)) {
					return
				}
			}
		}
	}
}

// Faults returns, by name, the documents for which the store has something that this machine does not believe.
func (s *Session) Faults() map[string]error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.faults)
}

// changes yields at once, and then whenever the session's state may have changed.
func (s *Session) changes(ctx context.Context) iter.Seq[struct{}] {
	return func(yield func(struct{}) bool) {
		for ctx.Err() == nil {
			s.mu.Lock()
			changed := s.changed
			s.mu.Unlock()

			if !yield(struct{}{}) {
				return
			}

			select {
			case <-changed:
			case <-ctx.Done():
			case <-s.done:
				return
			}
		}
	}
}

// watchStore keeps all documents on disk up to date, also the documents that nothing reads here: any member can then
// put them back.
func (s *Session) watchStore(ctx context.Context) {
	for state := range s.store.Watch(ctx, documentPrefix) {
		if !s.stillMember() {
			return
		}

		faults := s.Faults()
		if state.Err == nil {
			faults = s.take(ctx, state)
		}

		s.mu.Lock()
		s.watched = true
		s.away = state.Err
		s.faults = faults
		s.notifyLocked()
		s.mu.Unlock()
	}
}

// take accepts what the watch has yielded, and returns the faults.
func (s *Session) take(ctx context.Context, state store.State) map[string]error {
	faults := map[string]error{}
	for _, name := range s.namesWith(state) {
		newest, order, err := s.accept(name, state.Find(documentPrefix+name).Data)
		if newest.Serial > 0 && (err != nil || order == signed.Older) { // the watch may only be behind
			err = s.fetch(ctx, name).err
		}
		if err != nil {
			faults[name] = err
		}
	}

	return faults
}

// namesWith returns the documents on disk, the roster first, and a bounded number of others from the store.
func (s *Session) namesWith(state store.State) []string {
	names, _ := s.storedNames() // reading the roster reports a folder that can't be read
	for _, value := range state.Values {
		name := strings.TrimPrefix(value.Key, documentPrefix)
		if len(names) < 2*maxDocuments && documentName.MatchString(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	return names
}
