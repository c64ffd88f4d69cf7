// Package store defines what Drover needs from a consistent key-value store, and builds leases, locks and elections on
// it. Package etcd implements it, and package memory does so for tests.
//
// The store gives order, not authority: a voter may be a web server, so callers treat every value as untrusted input.
package store

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"
)

// A Version is the store's revision at a change. It only grows. A key that does not exist has version 0.
type Version int64

// A Value is a key with its data.
type Value struct {
	Key     string
	Data    []byte
	Version Version // of the last change
	Created Version // of the change that created the key
	Lease   LeaseID // 0 if the key stays until it is deleted
}

// A State is all keys with one prefix at one moment.
type State struct {
	Values  []Value   // sorted by key
	Version Version   // the store's revision
	At      time.Time // when the store last confirmed these values
	Err     error     // Watch sets it while the store is away; Values are then the last known
}

// Find returns the value of key. Its Version is 0 if the key does not exist.
func (s State) Find(key string) Value {
	i, found := slices.BinarySearchFunc(s.Values, key, func(v Value, key string) int {
		return strings.Compare(v.Key, key)
	})
	if !found {
		return Value{Key: key}
	}

	return s.Values[i]
}

// A Txn is a set of changes that happen together, or not at all. It may change each key only once.
type Txn struct {
	If          map[string]Version // the version that each key must have
	Put         map[string][]byte
	Lease       LeaseID           // the keys of Put are deleted when this lease ends
	PutUnleased map[string][]byte // as Put, but these keys outlast Lease
	Delete      []string
	List        string // a prefix to read after the changes
}

var (
	// ErrChanged means that a condition failed, and nothing has changed.
	ErrChanged = errors.New("another machine has changed it in the meantime")
	// ErrUnavailable means that no quorum answered in time. A change may still take effect.
	ErrUnavailable = errors.New("the cluster has no quorum, or this machine can't reach it")
	// ErrForbidden means that this machine's role may not write a key, and nothing has changed. Voters since Drover 0.4.0
	// send these words after the role.
	ErrForbidden = errors.New("does not allow this write")
	// ErrLeaseLost means that a lease has expired or was revoked.
	ErrLeaseLost = errors.New("the lease has ended")
)

// A Store is safe for concurrent use. All reads are linearizable. Get, List, Commit, Grant and Resume return
// ErrUnavailable after a few seconds without a quorum.
type Store interface {
	// Get returns the value of key. Its Version is 0 if the key does not exist.
	Get(ctx context.Context, key string) (Value, error)
	// List returns all keys with the prefix.
	List(ctx context.Context, prefix string) (State, error)
	// Commit applies t, and returns the store's new revision with the keys below t.List.
	Commit(ctx context.Context, t Txn) (State, error)
	// Watch yields all keys with the prefix: at once, after changes, and when the store goes away or comes back. A
	// slow reader skips states. Watch ends with ctx. Callers must not modify the values.
	Watch(ctx context.Context, prefix string) iter.Seq[State]
	// Await returns nil once key has another version than v. It outlasts a lost quorum, and fails only when ctx ends.
	Await(ctx context.Context, key string, v Version) error
	// Grant creates a lease. The store rounds ttl up to whole seconds, and may raise it to its minimum.
	Grant(ctx context.Context, ttl time.Duration) (*Lease, error)
	// Resume renews a lease that was granted earlier, for example before a restart. It may return ErrLeaseLost.
	Resume(ctx context.Context, id LeaseID) (*Lease, error)
}

// Put writes key if it has the version ifVersion, and returns its new version. With 0, the key must be new.
func Put(ctx context.Context, s Store, key string, data []byte, ifVersion Version) (Version, error) {
	after, err := s.Commit(ctx, Txn{If: map[string]Version{key: ifVersion}, Put: map[string][]byte{key: data}})
	return after.Version, err
}

// Delete removes key if it has the version ifVersion.
func Delete(ctx context.Context, s Store, key string, ifVersion Version) error {
	_, err := s.Commit(ctx, Txn{If: map[string]Version{key: ifVersion}, Delete: []string{key}})
	return err
}
