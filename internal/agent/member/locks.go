package member

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/lock"
)

// sweepLocks frees the locks of dead holders for which no process waits.
func (m *member) sweepLocks(ctx context.Context) error {
	// Drover's own etcd answers only while some voters run, so the other machines can save their requests.
	embedded := len(m.session.Roster().Endpoints) == 0
	if embedded && !m.session.Self().Voter {
		return nil
	}

	return lock.Sweep(ctx, m.session.Store())
}

// noteLockDelays finds out whether all of the cluster's locks are safe if etcd ends a lease early.
func (m *member) noteLockDelays(ctx context.Context, c census.Census) {
	// An absent machine keeps its last answer. One that was never seen may run Drover 0.4.0.
	for id, p := range c.Seen.Present {
		m.delaysLocks[id] = p.DelaysLocks
	}

	isOlder := func(machine cluster.Machine) bool { return !m.delaysLocks[machine.ID] }
	if !m.session.Self().Voter || slices.ContainsFunc(c.Roster.Machines, isOlder) {
		m.allLocksDelayed.Store(false)
		return
	}

	// A drover lock from before the upgrade may still be running.
	if delayed, err := lock.AllDelayed(ctx, m.session.Store()); err == nil {
		m.allLocksDelayed.Store(delayed)
	}
}
