package member

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/internal/daemon"
)

// A RecoverRequest asks a director's agent to rebuild etcd with itself as the only voter.
type RecoverRequest struct {
	Snapshot string `json:"snapshot,omitempty"` // the file to begin with; without it, this voter's own data
	Force    bool   `json:"force,omitempty"`    // restore the snapshot although the cluster has a quorum
}

// A Recovery says what a RecoverRequest has done.
type Recovery string

// The values of Recovery.
const (
	NotNeeded Recovery = "not_needed" // the cluster has a quorum, and nothing has changed
	Overruled Recovery = "overruled"  // this director's documents have replaced conflicting ones
	Rebuilt   Recovery = "rebuilt"    // etcd begins anew on this director, and the cluster is paused
)

func (m *member) recoverCluster(ctx context.Context, request RecoverRequest) (Recovery, error) {
	if !m.session.Self().Has(cluster.Director) {
		return "", cluster.ErrNotDirector
	}

	// Any member may know of a change that this director has missed. The second round asks the machines that it adds.
	_ = m.fetchRosters(ctx, m.session.Roster().Machines)
	forked := errors.Is(m.fetchRosters(ctx, m.session.Roster().Machines), cluster.ErrForked)
	_, err := m.session.Store().Get(ctx, "probe")

	if ctx.Err() != nil {
		return "", ctx.Err()
	}

	ctx = context.WithoutCancel(ctx) // a recovery that has begun is finished
	forked = forked || errors.Is(errors.Join(slices.Collect(maps.Values(m.session.Faults()))...), cluster.ErrForked)
	quorum := !errors.Is(err, store.ErrUnavailable)
	switch {
	case quorum && forked && request.Snapshot == "":
		return Overruled, m.session.Overrule(ctx, nil)
	case quorum && (!request.Force || request.Snapshot == ""):
		return NotNeeded, nil
	case len(m.session.Roster().Endpoints) > 0:
		return "", ErrOutsideEtcd
	case quorum:
		m.backUpBeforeChange(ctx)
	}

	if err := m.rebuild(ctx, rebuilding{m.session.Self(), request.Snapshot, quorum, true}); err != nil {
		return "", err
	}

	m.host.Emit(daemon.Event{
		State:   "RECOVERED",
		Level:   slog.LevelWarn,
		Message: "etcd begins anew with this director as its only voter, and the cluster is paused",
	})

	// A new era makes members accept these documents, even if a lost director had signed others.
	if err := retry(ctx, func() error { return m.session.Overrule(ctx, nil) }); err != nil {
		return "", fmt.Errorf("etcd is rebuilt, but does not work yet: %w; see drover agent logs", err)
	}

	return Rebuilt, nil
}

type rebuilding struct {
	self     cluster.Machine // with the address that it will have
	snapshot string
	quorum   bool
	pause    bool // the data may lack the last decisions about the database
}

// rebuild fills the next generation's data folder, and then moves the roster to that generation. Until the roster is
// written, nothing has changed.
func (m *member) rebuild(ctx context.Context, how rebuilding) error {
	m.seat.mu.Lock()
	defer m.seat.mu.Unlock()

	generation := m.session.Roster().Generation
	snapshot := how.snapshot
	if snapshot == "" {
		m.seat.stop() // after an error, vote starts it again
		snapshot = filepath.Join(m.folder, "recovery.db")
		defer os.Remove(snapshot) //nolint:errcheck // a leftover is replaced next time
		if err := snapshotOf(cluster.EtcdFolder(m.folder, generation), snapshot); err != nil {
			return fmt.Errorf("this director has no usable etcd data (%w): run drover cluster restore", err)
		}
	}

	o := m.voterOptions(generation + 1)
	o.Address = how.self.EtcdAddress()

	if err := voter.Restore(snapshot, o); err != nil {
		return fmt.Errorf("%w; drover cluster backup --list shows the backups", err)
	}

	change := func(r *cluster.Roster) error {
		r.Generation = generation + 1
		r.Paused = r.Paused || how.pause

		for i := range r.Machines {
			r.Machines[i].Voter = r.Machines[i].ID == o.Name
			if r.Machines[i].Voter {
				r.Machines[i].Address = how.self.Address
			}
		}

		return nil
	}

	if how.quorum { // through the old etcd, all members learn at once that they must stop using it
		_, _ = m.session.ChangeRoster(ctx, change) // the change on disk decides
	}

	if _, err := m.session.ChangeRosterOffline(change); err != nil {
		return err
	}

	m.seat.stop()
	return nil
}

// snapshotOf writes a snapshot from the data of a voter that is stopped: its database, followed by the SHA-256 of that.
// Unlike etcd's own way to go on alone, a restore gives the cluster a new ID and keeps fencing tokens growing.
func snapshotOf(data, file string) error {
	from, err := os.Open(filepath.Join(data, "member", "snap", "db"))
	if err != nil {
		return err
	}
	defer from.Close()

	to, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	hash := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, hash), from)
	if err == nil {
		_, err = to.Write(hash.Sum(nil))
	}

	return errors.Join(err, to.Close())
}
