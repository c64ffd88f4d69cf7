package census

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

// A Reader takes a census again and again. While nothing changes, each costs one request instead of
// three, because watches bring the roster and the presences. A watch may be a moment behind, so
// call the function Read before you act. A Reader is safe for concurrent use, and ends with its
// session.
type Reader struct {
	session   *cluster.Session
	watching  sync.Once
	presences atomic.Pointer[store.State]
	members   atomic.Pointer[[]etcd.Member] // of the last full read
}

// NewReader returns a Reader. Its watch starts at the first use.
func NewReader(s *cluster.Session) *Reader { return &Reader{session: s} }

// Presences returns the keys below Prefix as the watch has them. Err is set until the watch has begun.
func (r *Reader) Presences() store.State {
	r.watching.Do(func() {
		r.presences.Store(&store.State{Err: store.ErrUnavailable})

		ctx, stop := context.WithCancel(context.Background())
		go func() {
			<-r.session.Done()
			stop()
		}()

		go func() {
			for state := range r.session.Store().Watch(ctx, Prefix) {
				r.presences.Store(&state)
			}
		}()
	})

	return *r.presences.Load()
}

// Read returns what the function Read does.
func (r *Reader) Read(ctx context.Context) (c Census, err error) {
	s := r.session
	_, unreadable := s.Stored("roster")
	last := r.members.Load()
	if last != nil && r.Presences().Err == nil && unreadable == nil && s.Faults()["roster"] == nil {
		// Either request proves a quorum.
		c.Roster = s.Roster()
		if len(c.Roster.Endpoints) == 0 {
			c.Members, err = s.Etcd().Members(ctx)
		} else {
			_, err = s.Store().Get(ctx, Prefix)
		}
		if err != nil {
			return Census{}, err
		}

		if slices.Equal(c.Members, *last) {
			c.Self = s.Self().ID
			c.Seen = Seen{At: time.Now(), Present: Present(s, r.Presences())}
			return c, nil
		}
	}

	c, err = Read(ctx, s)
	if err == nil {
		r.members.Store(new(slices.Clone(c.Members)))
	}

	return c, err
}
