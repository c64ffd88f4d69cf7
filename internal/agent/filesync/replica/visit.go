package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// A visit is one operation on the tree, during which the replica is locked and the tree's folder is open.
type visit struct {
	*Replica
	root    *disk.Root
	changed []string // to offer
	touched nodes    // folders whose time we have changed
	finding bool     // the scan can't tell a change from a stale copy
	crashed bool     // the scan may see files that arrived just before the agent was killed
	filling []*bin   // this visit's folders in the trash
}

var errStopping = errors.New("the agent is stopping or reloading")

// visit locks the replica, opens the tree and calls do. It scans the tree first if its folder is not the folder that
// was last scanned.
func (r *Replica) visit(do func(*visit) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.ctx.Err() != nil {
		return errStopping
	}

	defer r.publish()

	r.followMounts()

	root, err := r.open()
	r.setProblem(err)
	if err != nil {
		return err
	}
	defer root.Close()

	v := &visit{Replica: r, root: root, touched: nodes{}}
	defer v.finish()

	if len(r.drift) == 0 {
		r.before = r.files
	}

	if root.Inode != r.top {
		if err := v.scanNewFolder(); err != nil {
			r.setProblem(err)
			return err
		}
	}

	return do(v)
}

func (v *visit) finish() {
	v.reportConflicts()
	for _, n := range v.touched {
		_ = v.root.SetTime(n.path, n.have.Mtime) // it may be gone; else the watcher reports the difference
	}

	if len(v.changed) > 0 && v.sends() {
		v.generation++
		v.hooks.Changed(v.changed)
	}
}

// swapTime is how long the tree's folder may be missing before the replica recreates it. That leaves time to swap in
// another folder.
const swapTime = 2 * time.Second

func (r *Replica) open() (*disk.Root, error) {
	if err := r.checkMounts(); err != nil {
		return nil, err
	}

	root, err := disk.Open(r.rules.Path)
	if !errors.Is(err, fs.ErrNotExist) {
		return root, err
	}

	top := r.node(disk.Top)
	isOnlySource := r.isOrigin() && !r.rules.Shared
	mayBeSwapping := top.Kind == disk.Folder && (r.lostAt.IsZero() || time.Since(r.lostAt) < swapTime)
	if isOnlySource || mayBeSwapping {
		return nil, fmt.Errorf("%s does not exist on %s", r.rules.Path, r.self)
	}

	if err := os.MkdirAll(r.rules.Path, 0o755); err != nil {
		return nil, err
	}

	root, err = disk.Open(r.rules.Path)
	if err == nil && top.Kind == disk.Folder {
		_ = root.SetAttributes(disk.Top, top.Entry) // the scan sees what is wrong
	}

	return root, err
}

func (r *Replica) setProblem(err error) {
	if err == nil {
		r.problem = ""
		r.lostAt = time.Time{}
		return
	}

	r.top = (disk.Inode{})
	if r.lostAt.IsZero() {
		r.lostAt = time.Now()
	}
	if r.problem != err.Error() && (r.scanned.IsZero() || time.Since(r.lostAt) > swapTime/4) {
		r.problem = err.Error()
		r.emit("STOPPED", slog.LevelError, "%v", err)
	}
}

func (r *Replica) checkMounts() error {
	for _, mount := range r.state.Mounts {
		if !disk.IsMount(string(mount)) {
			return fmt.Errorf("%s is not mounted on %s: mount it, or run drover files confirm %s there to go on without it",
				mount, r.self, r.rules.Name)
		}
	}

	return nil
}

// noteMounts adds the mount points at or above a folder of the tree to state.json, so that checkMounts
// notices a missing one.
func (r *Replica) noteMounts(folder string) {
	at, err := filepath.EvalSymlinks(filepath.Join(r.rules.Path, folder))
	for ; err == nil && at != "/"; at = filepath.Dir(at) {
		if disk.IsMount(at) && !slices.Contains(r.state.Mounts, disk.Text(at)) {
			r.warn("remember a mount", r.store(func(s *state) { s.Mounts = append(s.Mounts, disk.Text(at)) }))
		}
	}
}
