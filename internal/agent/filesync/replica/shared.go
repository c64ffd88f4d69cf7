package replica

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"path"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// takesShared reports whether a peer's offer should change the disk, in a tree where every server
// may edit and delete. If the offer changes only the path's record, takesShared stores that itself
// and returns false.
func (v *visit) takesShared(n *node, o Offer) bool {
	joined := join(n.Record, o.Record)
	if joined != o.Record {
		v.changed = append(v.changed, n.path) // the sender is behind
	}

	switch {
	case n.heal && o.Entry == joined.Entry:
		return true
	case n.drifts() && n.have.Kind != disk.Gone && joined.Kind == disk.Gone: // our file has taken a folder's name, and stays
		v.setRecord(n, joined)
		v.accept(n)
	case joined.Write != n.Write && !n.drifts():
		return true
	case joined.Write != n.Write && (!joined.SameData(n.Entry) || joined.replaces(n.Record)):
		return true // an edit beats our deletion, which has not left yet
	case !n.drifts() && (joined.Entry != n.Entry || v.linksDiffer(n, o)):
		return true
	case joined != n.Record:
		v.setRecord(n, joined)
		v.changed = append(v.changed, n.path)
	}

	return false
}

// keepFolder returns a new record for the folder n, which a peer's change o would remove, but which
// stays because it holds files that the peer had not seen. The record has a higher version than o.
func (v *visit) keepFolder(n *node, o Offer) Record {
	kept := Record{Entry: n.have, Version: o.Version + 1}
	if !v.rules.Shared {
		return kept
	}

	kept.Version = max(kept.Version, n.Version)
	kept.Seen = n.Seen
	kept.Born = n.Born

	if o.Kind == disk.Gone { // a file must lose as in a conflict, so that its server keeps it
		kept.Seen = kept.Seen.union(o.Seen)
	}

	return v.sign(kept)
}

// found returns a new record for a path on the disk whose history is unknown: in the first scan, or
// when the stored records may not describe this folder (see doubt).
func (v *visit) found(e disk.Entry) Record {
	record := Record{Entry: e, Version: e.Mtime}
	switch {
	case e.Kind != disk.Folder:
	case !v.isOrigin():
		record.Version = 1 // a new server's folders take the owner and mode of the others'
	case v.rules.Shared:
		record.Version = 2
	}

	if v.rules.Shared {
		record.Found = true
		return v.sign(record)
	}

	return record
}

// bootID returns a string that changes with each boot of the machine.
func bootID() string {
	return "boot " + sysctl.BootID()
}

// doubt returns why the stored records may not describe the tree's folder that we have just opened, such as a crash or
// another mount. It returns "" if there is no reason, and always unless every server may edit and delete (Shared).
func (v *visit) doubt() string {
	starting := v.scanned.IsZero()
	switch {
	case !v.rules.Shared:
		return ""
	case v.state.Folder == "" || v.state.Writer == "":
		return "the tree was not shared before"
	case (starting && v.files > 0 || v.state.Folder != v.root.ID()) && v.holdsNoFile(disk.Top):
		return v.rules.Path + " is empty"
	case v.state.Folder != v.root.ID() && (starting || v.root.Inode.Device != v.node(disk.Top).stamp.Device):
		return v.rules.Path + " is another folder than before" // a swap under a running agent is a restore or a deployment
	}

	top, _ := filepath.EvalSymlinks(v.rules.Path) // it is open
	for _, name := range v.innerMounts() {
		known := slices.Contains(v.state.Mounts, disk.Text(path.Join(top, name)))
		if !known || len(v.children[name]) > 0 && v.holdsNoFile(name) {
			return "another file system is mounted at " + disk.Text(name).String()
		}
	}

	if v.state.Running != "" && v.state.Running != bootID() {
		return powerCut
	}

	return ""
}

const powerCut = "the machine did not shut down"

// holdsNoFile reports whether only folders are below a folder.
func (v *visit) holdsNoFile(folder string) bool {
	names, err := v.root.List(folder, func(string) {})
	return err == nil && !slices.ContainsFunc(names, func(base string) bool {
		name := path.Join(folder, base)
		return !v.rules.Excludes(name) && (!v.root.IsFolder(name) || !v.holdsNoFile(name))
	})
}

// scanNewFolder scans the tree when its folder was not being watched, as at startup or after a
// mount. If the stored records may not describe this folder (see doubt), differences don't count as
// local changes: a missing file is fetched again, and a different file competes with the peers'
// versions by its mtime.
func (v *visit) scanNewFolder() error {
	first := len(v.all) == 0
	doubt := v.doubt()

	folder, running := "", ""
	if v.rules.Shared {
		folder = v.root.ID()
		running = bootID()
	}

	if v.rules.Merge && (first || doubt != "" || v.state.Writer == "") {
		// Take a new writer ID, so that new writes don't appear to supersede writes that we have forgotten.
		if err := v.store(func(s *state) { s.Writer = rand.Text()[:8] }); err != nil {
			return err
		}
	}

	mayBeRestored := first || doubt != "" && doubt != powerCut
	if v.state.Expiry != (Expiry{}) && (mayBeRestored || !v.rules.Shared) {
		if err := v.store(func(s *state) { s.Expiry = Expiry{} }); err != nil {
			return err
		}
	}

	v.finding = first || doubt != ""
	v.crashed = v.rules.Shared && v.scanned.IsZero() && v.state.Running != ""
	v.scan()
	v.finding = false
	v.crashed = false

	if v.ctx.Err() != nil {
		return errStopping
	}

	if doubt != "" {
		v.forgetMissing(doubt)
		if err := v.saveIndexLocked(); err != nil { // before the state says that the records are right
			v.top = disk.Inode{}
			return err
		}
	}

	if folder == v.state.Folder && running == v.state.Running {
		return nil
	}

	return v.store(func(s *state) {
		s.Folder = folder
		s.Running = running
	})
}

func (v *visit) forgetMissing(why string) {
	missing := 0
	for _, n := range v.all {
		switch {
		case n.drifts() && n.have.Kind == disk.Gone:
			missing += counts(n.Entry)
			v.setRecord(n, Record{})
		case n.drifts():
			v.setRecord(n, v.found(n.have))
		case v.state.Folder == "" && n.Write.Writer != v.state.Writer: // the record of another kind of tree
			v.setRecord(n, v.sign(Record{Entry: n.Entry, Version: n.Version, Deleted: n.Deleted, Found: true}))
		}

		v.changed = append(v.changed, n.path)
	}

	v.resets++
	if missing > 0 {
		v.emit("REFILL", slog.LevelWarn, "%s: fetching %s from the other servers", why, countFiles(missing))
	}
}

func countFiles(n int) string {
	if n == 1 {
		return "1 file"
	}
	return fmt.Sprintf("%d files", n)
}

// noteCleanStop stores that the agent has stopped cleanly, so that the next start does not assume a crash.
func (r *Replica) noteCleanStop() {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.state.Running == bootID() {
		_ = r.store(func(s *state) { s.Running = "" }) // else the next start is only more careful
	}
}
