package replica

import (
	"errors"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// check rejects an offer that is malformed, or names a path outside the tree.
func (o Offer) check() error {
	badLink := o.Link != "" && !disk.ValidPath(o.Link)
	replacesTop := o.Path == disk.Top && o.Kind != disk.Folder
	switch {
	case !disk.ValidPath(o.Path) || badLink || replacesTop:
		return errors.New("not a path inside the tree")
	case o.Kind > disk.FIFO || o.Size < 0 || o.Mode > 0o7777 || o.UID == noID || o.GID == noID:
		return errors.New("not a valid file")
	}

	return nil
}

const noID = ^uint32(0) // chown(2) would leave the owner unchanged, which is root

// takes decides whether a peer's version of a path (the offer o) is to be written to the disk here.
// If so, it returns the path's node in the index, and otherwise nil.
func (v *visit) takes(from Sender, o Offer) (*node, error) {
	if err := o.check(); err != nil || v.rules.Excludes(o.Path) {
		return nil, err
	}

	n, err := v.look(o.Path, watch.Touched)
	if err != nil {
		return nil, err
	}

	var take bool
	switch {
	case v.rules.Shared:
		take = v.takesShared(n, o)
	case n.heal && (o.Entry == n.Entry || from.isOrigin()):
		take = true
	case v.rules.Merge:
		take = o.Newer(n.Record) || v.linksDiffer(n, o)
		if n.Newer(o.Record) {
			v.changed = append(v.changed, n.path) // the sender is behind
		}
	case from.isOrigin():
		take = o.Entry != n.Entry || v.linksDiffer(n, o)
	}

	if !take {
		return nil, nil
	}
	if o.Entry != n.have && v.rules.refuses(o.Entry) {
		return nil, ErrSetuid
	}

	return n, nil
}

// linksDiffer reports whether the local file n matches a peer's offer except for its hard links. If all
// servers send changes (Merge), only a missing link counts and an extra one does not: two servers that link
// and split the same file would never stop.
func (v *visit) linksDiffer(n *node, o Offer) bool {
	if o.Kind != disk.File || o.Entry != n.have || n.drifts() {
		return false
	}
	if v.rules.Merge && n.Newer(o.Record) {
		return false
	}

	if first := v.linkFor(o); first != nil {
		return first.stamp.Inode != n.stamp.Inode
	}

	return o.Link == "" && !v.rules.Merge && v.firstLink(n) != ""
}

// linkFor returns the node of the offer's hard link target if that has the offered content and attributes, or else nil.
func (v *visit) linkFor(o Offer) *node {
	if o.Kind != disk.File || o.Link == "" || v.rules.Excludes(o.Link) {
		return nil
	}

	if first, err := v.look(o.Link, watch.Touched); err == nil && first.have == o.Entry {
		return first
	}

	return nil
}

// reusable reports whether setting attributes is enough to make n match the offer, without affecting another hard link.
func (v *visit) reusable(n *node, o Offer) bool {
	if !n.have.SameData(o.Entry) {
		return false
	}

	hasOneName := len(v.links(n)) < 2
	return hasOneName || n.have == o.Entry && v.firstLink(n) == ""
}
