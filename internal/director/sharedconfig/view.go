package sharedconfig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A view is what a director knows about the shared configuration at one moment. It is immutable.
type view struct {
	*record
	loaded     bool              // the record has been read, from the disk at least
	broken     error             // why the newest record can't be used
	reports    map[string]report // of the directors that are present, by machine ID
	own        report
	stored     int64 // the serial of this director's report in the store
	storeTried bool  // the store has answered, or failed to
	offline    bool  // there is no quorum
	asOf       time.Time
}

// A member is a director's link to its cluster.
type member struct {
	session *cluster.Session
	id      string

	mu        sync.Mutex // protects what follows
	view      view
	version   [2]int64            // the era and serial of the record's document
	envelopes map[string]envelope // as the store shows them
	newest    map[string]envelope // the newest under the record's key, so that an older one can't be put back
	changed   chan struct{}       // closed when view changes
}

func newMember(s *cluster.Session) *member {
	return &member{
		session: s,
		id:      s.Self().ID,
		view:    view{record: &record{}},
		newest:  map[string]envelope{},
		changed: make(chan struct{}),
	}
}

// look returns the current view, and a channel that is closed when there is a newer one.
func (m *member) look() (*view, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return new(m.view), m.changed
}

func (m *member) update(change func(*view)) {
	m.mu.Lock()
	defer m.mu.Unlock()

	change(&m.view)
	m.view.reports = map[string]report{}
	for id, e := range m.envelopes {
		if known := m.newest[id]; known.Serial > e.Serial {
			e = known
		}
		m.newest[id] = e
		m.view.reports[id] = e.open(m.view.Key)
	}

	m.view.reports[m.id] = m.view.own
	m.view.stored = m.envelopes[m.id].Serial
	close(m.changed)
	m.changed = make(chan struct{})
}

// see takes note of a document, unless a newer one is known.
func (m *member) see(d *cluster.Document) {
	if errors.Is(d.Err, cluster.ErrNotReader) { // a director that has just joined gets its copy in a moment
		return
	}

	r, err := parseRecord(d.Data)
	version := [2]int64{d.Era, d.Serial}
	m.update(func(v *view) {
		if slices.Compare(version[:], m.version[:]) < 0 {
			return
		}

		v.broken = err
		if err != nil {
			return
		}

		if !bytes.Equal(r.Key, v.Key) {
			clear(m.newest)
		}
		if v.asOf.IsZero() {
			v.asOf = d.At
		}

		v.record = r
		v.loaded = true
		m.version = version
	})
}

func (m *member) followRecord(ctx context.Context) {
	for d := range m.session.Follow(ctx, documentName) {
		m.see(&d)
	}
}

func (m *member) followReports(ctx context.Context) {
	for state := range m.session.Store().Watch(ctx, reportPrefix) {
		found := envelopes(m.session, state)
		m.update(func(v *view) {
			v.storeTried = true
			v.offline = state.Err != nil
			if v.offline {
				found = nil
			}

			if !state.At.IsZero() {
				v.asOf = state.At
			}

			m.envelopes = found
			maps.DeleteFunc(m.newest, func(id string, _ envelope) bool {
				_, present := found[id]
				return !present
			})
		})
	}
}

// await returns the first view for which done reports true, or the latest one and false after the timeout.
func (m *member) await(ctx context.Context, timeout time.Duration, done func(*view) bool) (*view, bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for {
		v, changed := m.look()
		if done(v) {
			return v, true
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return v, false
		}
	}
}

// errOvertaken means that another director has moved the record on, so the intended step is void.
var errOvertaken = errors.New("another director has changed the shared configuration meanwhile")

// amend changes the newest record. It calls change again if another director writes first.
func (m *member) amend(ctx context.Context, change func(*record) error) error {
	for range 10 {
		d, err := m.session.Read(ctx, documentName)
		if err != nil && !errors.Is(err, cluster.ErrStale) && !errors.Is(err, cluster.ErrForged) { // a write repairs those
			return err
		}

		m.see(&d)

		r, err := parseRecord(d.Data)
		if err == nil {
			err = change(r)
		}
		if err != nil {
			return err
		}

		data, err := pack(r)
		if err != nil {
			return err
		}
		if len(data) > cluster.MaxDocumentSize {
			return errTooLarge
		}

		d, err = m.session.Write(ctx, documentName, data, d, cluster.Director)
		if err == nil {
			m.see(&d)
			return nil
		}
		if !errors.Is(err, store.ErrChanged) {
			return fmt.Errorf("%w: %w", errInDoubt, err)
		}
	}

	return errOvertaken
}

// errInDoubt marks a write that may have taken effect although it failed.
var errInDoubt = errors.New("the cluster has not confirmed the change")
