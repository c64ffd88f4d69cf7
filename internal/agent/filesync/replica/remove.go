package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// errInUse means that a folder which a peer has deleted must stay, because it holds files that the
// peer had not seen. That happens only if all servers send changes (Merge).
var errInUse = errors.New("the folder has new files")

// remove moves a file or folder to the trash. If every server may change the tree, each file's
// deletion must be recorded separately. There, remove takes only an empty folder, and returns
// errInUse for any other.
func (v *visit) remove(n *node, reason Reason) error {
	if n.have.Kind == disk.Gone {
		return nil
	}

	if err := v.prepare(path.Dir(n.path)); err != nil {
		return err
	}

	if v.rules.Merge && n.have.Kind == disk.Folder {
		err := v.root.RemoveEmpty(n.path)
		if errors.Is(err, unix.ENOTEMPTY) {
			return errInUse
		}
		return err
	}

	if own := v.excludedIn(n); own != "" { // such as another tree; what is around it goes name by name
		return fmt.Errorf("the folder should go, but it holds the excluded %s: move that away", disk.Text(own))
	}

	if reason == Overwritten && v.driftsBelow(n) {
		reason = Deleted
	}

	saved, err := v.discard(n, reason, v.root.MoveOut)
	if err == nil && !saved {
		err = v.root.RemoveAll(n.path)
	}
	if err != nil {
		return err
	}

	v.bury(n.path, reason == Overwritten)
	return nil
}

// driftsBelow reports whether a folder holds a local change.
func (x *index) driftsBelow(folder *node) bool {
	for _, n := range x.children[folder.path] {
		if n.drifts() || x.driftsBelow(n) {
			return true
		}
	}
	return false
}

// excludedIn returns an existing path below the folder n that matches an exclude pattern anchored at the top, or "".
func (v *visit) excludedIn(n *node) string {
	for _, p := range v.rules.Exclude {
		if pattern, fromTop := strings.CutPrefix(string(p), "/"); fromTop && n.have.Kind == disk.Folder {
			found, _ := fs.Glob(os.DirFS(v.rules.Path), pattern) // ParsePattern has checked it
			if i := slices.IndexFunc(found, func(name string) bool { return disk.Within(name, n.path) }); i >= 0 {
				return found[i]
			}
		}
	}

	return ""
}

// bury records tombstones for everything below a removed folder, and stops watching the folder. If moved is true, the
// tombstones say that the content still exists under another path.
func (v *visit) bury(folder string, moved bool) {
	v.watcher.Remove(folder)
	for _, n := range v.children[folder] {
		v.bury(n.path, moved)
		v.adopt(n, v.next(n.Record, disk.Entry{}))
		n.Moved = moved
	}
}

// Drop moves the folder of an old release of the site to the trash, and sends the deletion to the
// peers without checking the deletion limit max_delete. It works only on the origin, the server on
// which the tree is edited.
func (r *Replica) Drop(name string) error {
	return r.visit(func(v *visit) error {
		if !v.isOrigin() {
			return v.NotOrigin()
		}

		n, err := v.look(name, watch.Touched)
		if err == nil {
			err = v.remove(n, Overwritten)
		}
		if err == nil {
			v.adopt(n, v.next(n.Record, disk.Entry{}))
			n.Moved = true
		}

		return err
	})
}
