package replica

import (
	"context"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Keys of the warnings that the next scan clears or renews. The key of a read error is the constant
// reading plus the path.
const (
	watching = "watch the tree"
	reading  = "read "
)

// follow updates the index for the changes that inotify has reported, and runs a full scan or a
// recheck for missed changes if either is due. If the events include the marker that measures the
// sync delay (canary), it calls Hooks.Canary.
func (v *visit) follow() {
	batch := v.watcher.Take()
	w := walk{visit: v, changes: batch.Changes, seen: map[string]bool{}}
	for _, name := range slices.SortedFunc(maps.Keys(batch.Changes), ComparePaths) {
		if batch.Changes[name] != watch.Touched {
			delete(v.suspects, name)
		}
		w.enter(name, watch.Touched)
	}

	if batch.Overflow {
		v.emit("OVERFLOW", slog.LevelInfo, "inotify dropped events, so the agent scans the whole tree")
	}

	if batch.Overflow || time.Since(v.scanned) > v.rules.Rescan {
		v.scan()
	} else if v.recheckIsDue() {
		v.recheck()
	}

	if !batch.Canary.IsZero() {
		v.finish()
		v.changed = nil
		v.filling = nil
		v.hooks.Canary(batch.Canary)
	}
}

// scan walks the whole tree to find local changes. It reads only the files whose inode or ctime
// (disk.Stamp) has changed.
func (v *visit) scan() {
	v.meter.Begin("scanning", int64(v.present), "files")
	defer v.meter.Begin("", 0, "")

	begin := time.Now()
	v.inner = v.innerMounts()
	v.remote = false
	for _, folder := range append([]string{disk.Top}, v.inner...) {
		v.noteMounts(folder)
		v.remote = v.remote || disk.IsRemote(path.Join(v.rules.Path, folder))
	}

	maps.DeleteFunc(v.warnings, func(what, _ string) bool { return strings.HasPrefix(what, reading) })
	w := walk{visit: v, seen: map[string]bool{}}
	w.enter(disk.Top, watch.Named)

	for name, n := range v.all {
		if n.have.Kind != disk.Gone {
			w.enter(name, watch.Touched)
		}
	}

	v.warn(watching, w.blind)
	v.top = v.root.Inode
	v.scanned = time.Now()
	v.checked = begin
}

// A walk is one pass over paths of the tree. It reads each path at most once.
type walk struct {
	*visit
	changes  map[string]watch.Change // nil in a scan
	seen     map[string]bool
	rechecks bool  // inotify has not reported what this walk finds
	blind    error // why a folder is not watched
}

func (w *walk) enter(name string, change watch.Change) {
	if w.seen[name] || w.ctx.Err() != nil || w.rules.Excludes(name) {
		return
	}
	if w.changes != nil && w.watcher.Writing(name) {
		return
	}

	w.seen[name] = true
	change |= w.changes[name]

	before := w.node(name).have
	n, err := w.look(name, change)
	if w.rechecks && !w.isBlind() && before.Kind == disk.File && !n.have.SameData(before) {
		w.suspects[name] = time.Now()
	}

	w.meter.Add(int64(counts(n.have)))

	switch {
	case err != nil:
	case n.have.Kind != disk.Folder:
		w.watcher.Remove(name)
	case change&watch.Named == 0:
		return
	default:
		err = w.list(n)
	}

	w.warn(reading+name, err)
	if err == nil {
		for _, child := range slices.Collect(maps.Keys(w.children[name])) {
			w.enter(child, watch.Named)
		}
	}
}

func (w *walk) list(folder *node) error {
	if folder.stamp.Device != w.node(path.Dir(folder.path)).stamp.Device {
		w.noteMounts(folder.path)
	}

	names, err := w.root.List(folder.path, func(at string) {
		if err := w.watcher.Add(folder.path, at); err != nil {
			w.blind = err
			w.warn(watching, err)
		}
	})
	if err != nil {
		return err
	}

	for _, name := range names {
		w.enter(path.Join(folder.path, name), watch.Named)
	}

	_, err = w.look(folder.path, watch.Touched) // it may have changed before the watch began
	return err
}

// Scan walks the whole tree to find local changes. It then decides at once whether deletions go to
// the peers, are paused or are undone, without the usual wait for further changes.
func (r *Replica) Scan() error {
	return r.visit(func(v *visit) error {
		v.scan()
		v.decide()
		return nil
	})
}

// Reread hashes every file again, even if its inode and ctime are unchanged. It unlocks the replica after
// every 64 paths, so syncing continues.
func (r *Replica) Reread(ctx context.Context, meter *progress.Meter) error {
	if err := r.Scan(); err != nil {
		return err
	}

	all, err := r.OnDisk()
	if err != nil {
		return err
	}

	meter.Begin("reading", r.Status().Bytes, progress.Bytes)

	for some := range slices.Chunk(all, 64) {
		err := r.visit(func(v *visit) error {
			for _, o := range some {
				if _, err := v.look(o.Path, watch.Written); err != nil {
					return Failure{disk.Text(o.Path), err.Error()}
				}
				meter.Add(o.Size)
			}

			return ctx.Err()
		})
		if err != nil {
			return err
		}
	}

	return nil
}
