package replica

import (
	"errors"
	"fmt"
	"path"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// apply makes a path on the disk, and its record, match the version that a peer offers. It does nothing if visit.takes
// decides to ignore the offer.
func (v *visit) apply(d *Delivery, o Offer) error {
	n, err := v.takes(d.from, o)
	if n == nil {
		return err
	}

	heals := n.heal
	undoes := n.reported && !n.ordered

	record := o.Record
	if v.rules.Shared {
		record = join(n.Record, o.Record)
	}

	switch err := v.change(d, n, o); {
	case errors.Is(err, errInUse):
		record = v.keepFolder(n, o)
	case err != nil:
		return err
	}

	if heals {
		v.healed++
	}
	if undoes && record.Entry != n.have {
		v.noteUndone(n.path)
	}

	v.adopt(n, record)
	return nil
}

// adopt stores r in the index as both the record and the disk state of n, and marks the path to be
// offered to the peers. Call it after changing the path on the disk to match r.
func (v *visit) adopt(n *node, r Record) {
	var stamp disk.Stamp
	if r.Kind != disk.Gone {
		stamp, _ = v.root.Stamp(n.path) // without a stamp, the next look reads the file
	}

	v.setDisk(n, r.Entry, stamp)
	v.setRecord(n, r)
	v.changed = append(v.changed, n.path)
}

func (v *visit) change(d *Delivery, n *node, o Offer) error {
	first := v.linkFor(o)
	switch {
	case o.Kind == disk.Gone:
		return v.remove(n, v.reasonFor(n, o.Record))
	case first != nil && n.have == o.Entry && first.stamp.Inode == n.stamp.Inode:
		return nil
	case first != nil:
		return v.replace(n, o.Record, func() error { return v.root.Link(n.path, first.path) })
	case v.reusable(n, o) && n.have == o.Entry:
		return nil
	case v.reusable(n, o):
		return v.root.SetAttributes(n.path, o.Entry)
	case o.Kind != disk.File:
		return v.replace(n, o.Record, func() error { return v.root.Make(n.path, o.Entry) })
	}

	from, err := d.content(o.Path)
	if err != nil {
		return err
	}

	put := func() error { return v.root.Put(n.path, from, o.Entry) }

	// A file that only grew loses nothing, and a log would fill the trash.
	if old, grew := d.before[o.Path]; grew && old == n.have && v.reasonFor(n, o.Record) != Conflict {
		if err := v.prepare(path.Dir(n.path)); err != nil {
			return err
		}
		return put()
	}

	return v.replace(n, o.Record, put)
}

// replace moves or hard-links what is at n's path to the trash, unless the new record e has the
// same data. It then calls put to create the new version.
func (v *visit) replace(n *node, e Record, put func() error) error {
	err := v.prepare(path.Dir(n.path))
	switch {
	case err != nil || n.have.Kind == disk.Gone || n.have.SameData(e.Entry):
	case n.have.Kind == disk.Folder || e.Kind == disk.Folder: // rename(2) can't swap these
		err = v.remove(n, v.reasonFor(n, e))
	default:
		_, err = v.discard(n, v.reasonFor(n, e), v.root.Keep)
	}

	if err != nil {
		return err
	}

	return put()
}

// prepare readies a folder of the tree for a change inside it, and must precede that change. It
// recreates the folder if it was deleted locally. It also remembers the folder, so that
// visit.finish restores its mtime.
func (v *visit) prepare(folder string) error {
	if n := v.touched[folder]; n != nil && n.have.Kind == disk.Folder {
		return nil
	}

	n, err := v.look(folder, watch.Touched)
	if err != nil {
		return err
	}

	if n.have.Kind != disk.Folder {
		if n.Kind != disk.Folder || folder == disk.Top {
			return fmt.Errorf("%s is not a folder", disk.Text(folder))
		}

		if err := v.replace(n, n.Record, func() error { return v.root.Make(folder, n.Entry) }); err != nil {
			return err
		}

		v.adopt(n, n.Record)
	}

	v.touched[folder] = n
	return nil
}

// Make atomically puts a folder or a symbolic link in the tree. The replica then sees it like a change by any other
// program.
func (r *Replica) Make(name string, e disk.Entry) error {
	return r.visit(func(v *visit) error { return v.root.Make(name, e) })
}
