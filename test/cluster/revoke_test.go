package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/test/faults"
	"github.com/drover-lvs/drover/test/must"
)

// revokeCommand is the argument with which the test binary runs revokeOwnLeases.
const revokeCommand = "revoke-leases"

// revokeOwnLeases ends the leases of this machine's locks, and prints their number.
func revokeOwnLeases(ctx context.Context) error {
	session, err := cluster.Open(cluster.Folder(os.Getenv))
	if err != nil {
		return err
	}
	defer session.Close()

	state, err := session.Store().List(ctx, "lock/")
	if err != nil {
		return err
	}

	revoked := 0
	for _, h := range store.Holders(state) {
		if !etcd.OwnsLease(session.Self().ID, h.Lease) {
			continue
		}
		if err := session.Etcd().Revoke(ctx, h.Lease); err != nil {
			return err
		}
		revoked++
	}

	fmt.Print(revoked)
	return nil
}

// revokeLeases ends the leases of the machine's locks early, and returns their number as text.
func (m *Machine) revokeLeases() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	return m.Try(self + " " + revokeCommand)
}

// mustRevokeLeases fails unless it ends at least one lease.
func (m *Machine) mustRevokeLeases() {
	m.site.t.Helper()

	if count, err := m.revokeLeases(); err != nil || count == "0" {
		m.site.t.Fatalf("%s has revoked no lease: %v", m.Name, err)
	}
}

// TestSlowLeaseEndsEarly revokes the lease of a holder whose agent is frozen, so the holder relies on its last promise.
func TestSlowLeaseEndsEarly(t *testing.T) {
	t.Parallel()

	const holder = 3 // on the machine that is likely to have no vote
	s := newLockSite(t)
	s.try(1, func() {
		defer faults.All(s.pin(s.contenders[holder]), s.faulty[holder].Freeze())()

		s.Machines[holder].mustRevokeLeases()
		s.awaitGrants(s.contenders[0])
	})
}

// TestSlowTakeover kills the holders of two locks. A waiter gets the first, and a voter must free the second for -n.
func TestSlowTakeover(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	lvs1 := s.Machines[0]
	rs1 := s.Machines[1]

	for name, takeOver := range map[string]func(){
		"awaited": func() { lvs1.Run("drover lock awaited true") },
		"tried":   func() { lvs1.Await("drover lock -n tried true") },
	} {
		holder := exec.CommandContext(t.Context(), Program, "lock", name, "sleep", "300")
		must.NoError(t, rs1.Start(holder))
		lvs1.Await("drover locks", name)

		must.NoError(t, holder.Process.Kill())
		_ = holder.Wait() // It was killed.
		killed := time.Now()

		lvs1.Fails("drover lock -n --verbose "+name+" true", "held by another process")
		takeOver()
		t.Logf("the %s lock was taken over after %.1f s", name, time.Since(killed).Seconds())
	}
}
