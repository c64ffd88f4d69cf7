package member

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// presenceTTL is how long a machine counts as present after its agent has died. A restart takes less.
const presenceTTL = 10 * time.Second

// say changes what this machine says about itself.
func (m *member) say(change func(*census.Presence)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.presence)
}

// announce keeps this machine's presence in the store, under a lease.
func (m *member) announce(ctx context.Context) error {
	key := census.Prefix + m.session.Self().ID
	if m.lease != nil && closed(m.lease.Lost()) {
		m.lease = nil
	}

	if m.lease == nil {
		lease, err := m.session.Store().Grant(ctx, presenceTTL)
		if err != nil {
			return err
		}
		m.lease = lease
	}

	data, err := json.Marshal(m.ownPresence())
	if err != nil {
		return err
	}

	// The stored value is compared, so that one that was deleted or rolled back is written again.
	current := func(stored store.Value) bool {
		_, said, err := m.session.Verify(key, stored.Data)
		return err == nil && bytes.Equal(said, data)
	}

	if watched := m.census.Presences(); watched.Err == nil && current(watched.Find(key)) {
		return nil
	}

	if stored, err := m.session.Store().Get(ctx, key); err != nil || current(stored) {
		return err
	}

	_, err = m.session.Store().Commit(ctx, store.Txn{
		Put:   map[string][]byte{key: m.session.Sign(key, data)},
		Lease: m.lease.ID(),
	})

	return err
}

func (m *member) ownPresence() census.Presence {
	m.mu.Lock()
	p := m.presence
	p.Failures = maps.Clone(p.Failures)
	m.mu.Unlock()

	p.Lease = m.lease.ID()
	p.Version = m.version
	p.DelaysLocks = true
	p.Certificate = m.session.Certificate().NotAfter

	if backups := Backups(m.folder); len(backups) > 0 {
		p.Backup = backups[0].At
	}

	return p
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
