package replica

import (
	"log/slog"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Notice counts the recent local changes that sync has undone, or that lost a conflict.
type Notice = wire.Notice

// How long the status mentions a local change that sync has undone, and a file that lost a conflict.
const (
	undoneShown   = time.Hour
	conflictShown = 24 * time.Hour
)

// noteUndone counts a local change that was undone without an operator's order.
func (r *Replica) noteUndone(name string) {
	r.undone = Notice{Count: r.recentlyUndone().Count + 1, Path: disk.Text(name), Time: r.now()}
}

func (r *Replica) recentlyUndone() Notice {
	if r.now().Sub(r.undone.Time) > undoneShown {
		return Notice{}
	}
	return r.undone
}

// recentConflicts counts the files that lost a conflict within conflictShown. It counts them in the trash, so the
// notice survives a restart and ends when an operator deletes the files.
func (r *Replica) recentConflicts() (n Notice) {
	for _, b := range slices.Backward(r.bins[Conflict]) {
		if r.now().Sub(b.time) > conflictShown {
			break
		}

		if n.Count == 0 && b.files > 0 {
			n.Path = disk.Text(b.sample)
			n.Time = b.time
		}

		n.Count += b.files
	}

	return n
}

// reportConflicts emits a CONFLICT event if the current operation has moved files to the trash
// because they changed on two servers at once.
func (v *visit) reportConflicts() {
	for _, b := range v.filling {
		if b.reason == Conflict && b.files > 0 {
			v.emit("CONFLICT", slog.LevelWarn, "%s changed on two servers at once, such as %s: the version of %s is in %s/%s",
				countFiles(b.files), disk.Text(b.sample), v.self, v.trashFolder(), b.name)
		}
	}
}
