package replica

import (
	"log/slog"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// Confirmed is the result of drover files confirm: how many paused deletions it let through to the
// other servers, or which missing mounts it stopped waiting for.
type Confirmed struct {
	Deleted int         `json:"deleted"`          // files
	Mounts  []disk.Text `json:"mounts,omitempty"` // that we no longer wait for
}

// Confirm is the operator's approval of the deletions that the check against mass deletions has
// paused: they go to the other servers. But if a file system that used to be mounted for the tree
// is missing, Confirm only stops expecting that mount. Its files then count as deleted, which may
// cause another pause.
func (r *Replica) Confirm() (c Confirmed, err error) {
	c.Mounts, err = r.forgetMounts()
	if err != nil || len(c.Mounts) > 0 {
		return c, err
	}

	err = r.visit(func(v *visit) error {
		if !v.deletes() {
			return v.NotOrigin()
		}
		if !v.state.Paused {
			return nil
		}

		v.scan()

		if err := v.store(func(s *state) {
			s.Paused = false
			s.Deleted = nil
		}); err != nil {
			return err
		}

		for _, n := range v.drift {
			c.Deleted += counts(n.Entry)
			v.accept(n)
		}

		v.decide()
		v.emit("CONFIRMED", slog.LevelInfo, "an operator confirmed the deletion of %d files", c.Deleted)
		return nil
	})

	return c, err
}

func (r *Replica) forgetMounts() ([]disk.Text, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	var there, missing []disk.Text
	for _, mount := range r.state.Mounts {
		if disk.IsMount(string(mount)) {
			there = append(there, mount)
		} else {
			missing = append(missing, mount)
		}
	}

	r.top = disk.Inode{} // scan what the mounts have hidden
	return missing, r.store(func(s *state) { s.Mounts = there })
}
