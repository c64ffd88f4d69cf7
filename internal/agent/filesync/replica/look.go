package replica

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// look updates the index from the disk for one path, and returns its node. It also rereads the file's other hard links,
// because inotify reports only the link that was written.
func (v *visit) look(name string, change watch.Change) (*node, error) {
	n := v.node(name)
	if err := v.read(n, change); err != nil {
		return n, err
	}

	for _, other := range slices.Clone(v.links(n)) {
		if other.have != n.have {
			_ = v.read(other, watch.Written) // the next scan reports it
		}
	}

	return n, nil
}

func (v *visit) read(n *node, change watch.Change) error {
	last := n.stamp
	if change&watch.Written != 0 {
		last = disk.Stamp{}
	}

	e, stamp, err := v.root.Read(v.ctx, n.path, n.have, last)
	if err != nil {
		return err
	}

	switch {
	case e.Kind == disk.Folder && v.touched[n.path] != nil:
		e.Mtime = n.have.Mtime // finish will set it
	case e.Kind == n.Kind && e.Mtime == n.Mtime-n.Mtime%int64(time.Second):
		e.Mtime = n.Mtime // some file systems store whole seconds
	}

	if e.Kind == disk.Folder && e != n.Entry && onlyTime(e, n.Entry) && !v.sends() {
		// This is a side effect of other drift, and not worth a report.
		e = n.Entry
		v.touched[n.path] = n
	}

	news := e != n.have || e.Kind == disk.File && stamp.Inode != n.stamp.Inode
	v.setDisk(n, e, stamp)

	if news {
		v.judge(n)
	}

	return nil
}

// judge handles a local change of n on the disk. If this server sends its changes to the peers,
// judge records the change at once, unless it is a deletion. Any other change stays unrecorded
// (drift) until visit.review decides about it.
func (v *visit) judge(n *node) {
	deletes := n.have.Kind == disk.Gone || n.Kind == disk.Folder && n.have.Kind != disk.Folder
	switch {
	case !n.drifts():
		v.changed = append(v.changed, n.path) // the file matches its record again, or has other hard links
	case v.sends() && !deletes:
		v.accept(n)
	default:
		v.unsettle()
	}
}

func (v *visit) accept(n *node) {
	v.setRecord(n, v.next(n.Record, n.have))
	v.changed = append(v.changed, n.path)
}
