// Package memory is a store.Store in one process, for tests. Its leases expire by package time, so they follow the fake
// clock of testing/synctest.
package memory

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A Server has the keys and leases that its clients share.
type Server struct {
	mu        sync.Mutex
	version   store.Version
	values    map[string]store.Value
	leases    map[store.LeaseID]*lease
	lastLease store.LeaseID
	down      bool
	changed   chan struct{} // closed and replaced at each change
}

type lease struct {
	ttl    time.Duration
	expiry *time.Timer
}

// New returns an empty store.
func New() *Server {
	return &Server{
		version: 1,
		values:  map[string]store.Value{},
		leases:  map[store.LeaseID]*lease{},
		changed: make(chan struct{}),
	}
}

// Client returns a new connection to the store.
func (s *Server) Client() *Client { return &Client{server: s} }

// Down takes the quorum away, or brings it back. As in etcd, leases don't expire meanwhile, and start again afterwards.
func (s *Server) Down(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.down = down

	for _, l := range s.leases {
		l.expiry.Stop()
		if !down {
			l.expiry.Reset(l.ttl)
		}
	}

	s.notify()
}

// Expire ends a lease at once, and deletes its keys.
func (s *Server) Expire(id store.LeaseID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire(id)
}

func (s *Server) expire(id store.LeaseID) {
	if l := s.leases[id]; l != nil {
		l.expiry.Stop()
		delete(s.leases, id)
		maps.DeleteFunc(s.values, func(_ string, v store.Value) bool { return v.Lease == id })
		s.version++
		s.notify()
	}
}

func (s *Server) notify() {
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *Server) list(prefix string) store.State {
	state := store.State{Version: s.version, At: time.Now()}
	for _, key := range slices.Sorted(maps.Keys(s.values)) {
		if strings.HasPrefix(key, prefix) {
			v := s.values[key]
			v.Data = bytes.Clone(v.Data)
			state.Values = append(state.Values, v)
		}
	}

	return state
}

func (s *Server) commit(t store.Txn) (store.State, error) {
	for key, version := range t.If {
		if s.values[key].Version != version {
			return store.State{}, store.ErrChanged
		}
	}

	if t.Lease != 0 && len(t.Put) > 0 && s.leases[t.Lease] == nil {
		return store.State{}, store.ErrLeaseLost
	}

	s.version++
	s.put(t.Put, t.Lease)
	s.put(t.PutUnleased, 0)

	for _, key := range t.Delete {
		delete(s.values, key)
	}

	s.notify()
	if t.List == "" {
		return store.State{Version: s.version, At: time.Now()}, nil
	}

	return s.list(t.List), nil
}

func (s *Server) put(values map[string][]byte, lease store.LeaseID) {
	for key, data := range values {
		s.values[key] = store.Value{
			Key:     key,
			Data:    bytes.Clone(data),
			Version: s.version,
			Created: cmp.Or(s.values[key].Created, s.version),
			Lease:   lease,
		}
	}
}
