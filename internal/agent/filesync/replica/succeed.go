package replica

import (
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// Unfit returns why a server's copy of this tree, with the status s, must not become the origin by itself, or "".
func (r *Replica) Unfit(server string, s Status) string {
	switch {
	case s.Problem != "":
		return s.Problem
	case s.Unchecked != "":
		return server + " may have changes that it has not seen"
	case s.Drift > 0 && !r.rules.Shared: // the new origin would send them to all
		return server + " has local changes"
	}

	return ""
}

// Succeed makes this server the origin in the given epoch, in place of one that is gone. It scans
// the tree first, and fails if the claim is another than from, or the copy is unfit.
func (r *Replica) Succeed(from Claim, epoch uint64) error {
	return r.visit(func(v *visit) error {
		if ours := v.claim(); ours != from {
			return fmt.Errorf("the origin has moved to %s", ours.Origin)
		}

		v.scan()
		v.publish()

		if unfit := v.Unfit(v.self, v.Status()); unfit != "" {
			return errors.New(unfit)
		}

		return v.setClaim(Claim{Epoch: epoch, Origin: v.self})
	})
}

// noteDeposed remembers that this server is losing the origin without having handed it over. Until
// it has rejoined, it may have files that no other server has. A shared tree needs none of this:
// all its changes count.
func (r *Replica) noteDeposed(next Claim) error {
	if !r.rules.Failover || r.rules.Shared || !r.isOrigin() || next.Origin == r.self {
		return nil
	}
	return r.store(func(s *state) { s.Deposed = true })
}

// rescues reports whether a file that goes to the trash for this reason may be the only copy of a
// change. A merging tree knows that from its versions. Any other tree can't tell, and keeps all.
func (r *Replica) rescues(reason Reason) bool {
	return r.state.Deposed && (!r.rules.Merge || reason == Conflict)
}

// Rejoined says that all records of a sender have arrived. If that is the origin, and this copy
// matches, files go to the trash as usual again.
func (r *Replica) Rejoined(from Sender) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.state.Deposed || !from.isOrigin() || r.admit(from) != nil {
		return nil
	}

	hasDriftToUndo := len(r.drift) > 0 && !r.rules.Keep
	if !r.caughtUp || hasDriftToUndo {
		return nil
	}

	return r.store(func(s *state) { s.Deposed = false })
}

// rescued counts the rescued files in the trash, so the notice lasts until an operator deletes them.
func (r *Replica) rescued() (n Notice) {
	for _, b := range r.bins[Rescued] {
		if b.files > 0 {
			n = Notice{Count: n.Count + b.files, Path: disk.Text(b.sample), Time: b.time}
		}
	}
	return n
}
