package replica

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// clocks returns the current time by two clocks, the earlier first: the wall clock, and the
// replica's start time plus the monotonic time since. The trash stamps a file with the later time
// and checks expiry against the earlier, so setting the clock does not empty the trash.
func (r *Replica) clocks() (earlier, later time.Time) {
	wall := r.now().UTC()
	steady := r.started.Add(time.Since(r.started)).UTC()
	if wall.Before(steady) {
		return wall, steady
	}
	return steady, wall
}

func (r *Replica) trashFolder() string { return filepath.Join(r.rules.Work, "trash") }

// reasonFor returns why the content of n goes to the trash when a peer's record o replaces it.
func (v *visit) reasonFor(n *node, o Record) Reason {
	reason := v.usualReason(n, o)
	if v.rescues(reason) && !v.followsRelease(n, o, reason) {
		return Rescued
	}
	return reason
}

// followsRelease reports whether the record o only moves the link to the current release, or drops an old release that
// has no local change. A deposed origin loses nothing by either.
func (v *visit) followsRelease(n *node, o Record, reason Reason) bool {
	if v.rules.Releases == 0 || reason != Overwritten {
		return false
	}

	return n.path == CurrentLink || o.Kind == disk.Gone && !v.driftsBelow(n)
}

func (v *visit) usualReason(n *node, o Record) Reason {
	unknown := Write{} // in a record of Drover 0.2.0, or of a merging tree's first scan
	switch {
	case o.Kind == disk.Gone && o.Moved && !n.drifts():
		return Overwritten
	case o.Kind == disk.Gone:
		return Deleted
	case v.rules.Shared && (n.drifts() || !o.replaces(n.Record)):
		return Conflict
	case v.rules.Merge && o.Write != unknown && !o.Seen.covers(n.Write):
		return Conflict
	case v.rules.Merge && o.Write == unknown: // it may be a conflict
		return Deleted
	case n.have.Kind == disk.Folder || o.Kind == disk.Folder:
		return Deleted
	}

	return Overwritten
}

// weight returns the trash space in bytes, and the number of files, of n and everything below it.
func (x *index) weight(n *node) (bytes int64, files int) {
	bytes = nameCost + n.stamp.Used
	files = counts(n.have)
	for _, child := range x.children[n.path] {
		b, f := x.weight(child)
		bytes += b
		files += f
	}

	return bytes, files
}

// discard makes room in the trash, and calls save to put the file or folder n there. It reports
// whether n was saved. If n does not fit, that is an error unless the reason is Overwritten.
func (v *visit) discard(n *node, reason Reason, save func(ctx context.Context, name, to string) error) (bool, error) {
	bytes, files := v.weight(n)
	if err := v.makeRoom(bytes, n.stamp.Device, reason); err != nil && reason == Overwritten {
		return false, nil
	} else if err != nil {
		return false, err
	}

	b := v.currentBin(n.path, reason)
	if err := save(v.ctx, n.path, filepath.Join(v.trashFolder(), b.name, n.path)); err != nil {
		return false, fmt.Errorf("move to the trash: %w", err)
	}

	b.bytes += bytes
	b.files += files
	b.sample = n.path
	v.trashed += bytes

	return true, nil
}

const emptying = "empty the trash"

// emptyTrash removes what is older than the rules say, and overwritten files if the trash or its disk is too full.
func (r *Replica) emptyTrash() {
	all, err := listBins(r.trashFolder())
	for _, b := range all {
		now, _ := r.clocks()
		if now.Sub(b.time) >= r.rules.Trash && b.reason != Rescued && r.ctx.Err() == nil {
			err = errors.Join(err, os.RemoveAll(filepath.Join(r.trashFolder(), b.name)))
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	r.warn(emptying, errors.Join(err, r.readTrash(false)))
	if work, err := disk.SpaceAt(r.rules.Work); err == nil {
		r.evict(func() bool { return r.trashed-r.inherited() <= r.trashLimit(work) && r.workSpare() >= 0 })
	}

	r.dropAbandoned()
}

// Trashed is a file in the trash.
type Trashed struct {
	Path   disk.Text `json:"path"`   // that it had in the tree
	Folder disk.Text `json:"folder"` // it is now at Path below this
	Time   time.Time `json:"time"`   // when it was deleted or overwritten
	Size   int64     `json:"size"`
	Reason Reason    `json:"reason"`
}

// Trash lists the files in the trash that were at or below a path, the oldest first.
func (r *Replica) Trash(below string) ([]Trashed, error) {
	all := []Trashed{}
	bins, err := listBins(r.trashFolder())
	for _, b := range bins {
		folder := filepath.Join(r.trashFolder(), b.name)
		err = errors.Join(err, filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
			name := strings.TrimPrefix(path, folder+"/")
			if err == nil && !info.IsDir() && disk.Within(name, below) {
				all = append(all, Trashed{disk.Text(name), disk.Text(folder), b.time, info.Size(), b.reason})
			}
			if errors.Is(err, fs.ErrNotExist) { // it has just expired
				return nil
			}

			return err
		}))
	}

	return all, err
}
