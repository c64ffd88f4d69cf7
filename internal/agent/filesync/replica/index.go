package replica

import (
	"path"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// A node is one path in the tree: its record, and what is on the disk.
type node struct {
	Record
	path     string
	have     disk.Entry // what is on the disk
	stamp    disk.Stamp // of have; a name that is gone keeps its last one
	heal     bool       // we have asked the other servers to undo its drift
	reported bool       // its drift was reported
	ordered  bool       // an operator asked to heal it
	counted  bool       // the guard has counted its deletion
}

// drifts reports whether the disk differs from the record.
func (n *node) drifts() bool { return n.have != n.Entry }

type nodes = map[string]*node

// An index holds the records of a tree, and what is on the disk.
type index struct {
	all      nodes
	drift    nodes
	unsaved  nodes
	born     nodes                  // paths that may have been created within youngFor
	returned int                    // files that came back after their deletion was counted
	children map[string]nodes       // what is on the disk, by folder
	inodes   map[disk.Inode][]*node // the same without folders, by inode, sorted by path
	contents map[disk.Text][]*node  // the large files, by hash
	files    int                    // in the records
	bytes    int64                  // in the records
	present  int                    // files on the disk
}

// deltaSize is the smallest size, in bytes, of a local file that rsync gets as the basis of a delta transfer.
const deltaSize = 32 << 10

func newIndex() index {
	return index{
		all:      nodes{},
		drift:    nodes{},
		unsaved:  nodes{},
		born:     nodes{},
		children: map[string]nodes{},
		inodes:   map[disk.Inode][]*node{},
		contents: map[disk.Text][]*node{},
	}
}

// node returns the index's entry for a path. For an unknown path it returns a new node, which is
// not in the index until it is passed to setRecord or setDisk.
func (x *index) node(name string) *node {
	if n, ok := x.all[name]; ok {
		return n
	}
	return &node{path: name}
}

func (x *index) setRecord(n *node, r Record) {
	x.files += counts(r.Entry) - counts(n.Entry)
	x.bytes += r.Size - n.Size

	if n.counted && r.Kind != disk.Gone {
		n.counted = false
		r.Born = 0 // it is as old as the file that it replaces
		x.returned++
	}

	delete(x.born, n.path)
	if r.Born != 0 {
		x.born[n.path] = n
	}

	n.Record = r
	x.update(n)
}

func (x *index) setDisk(n *node, e disk.Entry, stamp disk.Stamp) {
	if e.Kind == disk.Gone {
		stamp = n.stamp
	}
	if e.Kind != disk.File {
		stamp.Ctime = 0 // reading it again costs little
	}
	if e == n.have && stamp == n.stamp {
		return
	}

	x.leave(n)
	n.have = e
	n.stamp = stamp
	x.enter(n)
	x.update(n)
}

func (x *index) update(n *node) {
	x.all[n.path] = n
	x.unsaved[n.path] = n

	if n.drifts() {
		x.drift[n.path] = n
		return
	}

	delete(x.drift, n.path)
	n.heal = false
	n.reported = false
	n.ordered = false

	if n.Record == (Record{}) {
		delete(x.all, n.path)
	}
}

func (x *index) enter(n *node) {
	if n.have.Kind == disk.Gone || n.path == disk.Top {
		return
	}

	folder := path.Dir(n.path)
	if x.children[folder] == nil {
		x.children[folder] = nodes{}
	}

	x.children[folder][n.path] = n
	if n.have.Kind == disk.Folder {
		return
	}

	x.present++
	names := x.inodes[n.stamp.Inode]
	at, _ := slices.BinarySearchFunc(names, n, byPath)
	x.inodes[n.stamp.Inode] = slices.Insert(names, at, n)

	if n.have.Size >= deltaSize {
		x.contents[n.have.Data] = append(x.contents[n.have.Data], n)
	}
}

func (x *index) leave(n *node) {
	folder := path.Dir(n.path)
	delete(x.children[folder], n.path)

	if len(x.children[folder]) == 0 {
		delete(x.children, folder)
	}
	if counts(n.have) == 0 {
		return
	}

	x.present--

	inode := n.stamp.Inode
	x.inodes[inode] = slices.DeleteFunc(x.inodes[inode], func(o *node) bool { return o == n })
	if len(x.inodes[inode]) == 0 {
		delete(x.inodes, inode)
	}

	hash := n.have.Data
	x.contents[hash] = slices.DeleteFunc(x.contents[hash], func(o *node) bool { return o == n })
	if len(x.contents[hash]) == 0 {
		delete(x.contents, hash)
	}
}

// holder returns a file whose content has this hash, or nil. Only large files are indexed by hash.
func (x *index) holder(hash disk.Text) *node {
	if all := x.contents[hash]; len(all) > 0 {
		return all[0]
	}
	return nil
}

func byPath(a, b *node) int { return ComparePaths(a.path, b.path) }

// links returns the nodes of all hard links to n's file, n included. It returns nil unless n is a regular file.
func (x *index) links(n *node) []*node {
	if n.have.Kind != disk.File {
		return nil
	}
	return x.inodes[n.stamp.Inode]
}

// firstLink returns the path of the first hard link to n's file in path order, or "" if that is n itself.
func (x *index) firstLink(n *node) string {
	if links := x.links(n); len(links) > 0 && links[0] != n {
		return links[0].path
	}
	return ""
}

// renamed reports whether a file that is gone lives on under another name.
func (x *index) renamed(n *node) bool {
	names := x.inodes[n.stamp.Inode]
	return len(names) > 0 && names[0].have == n.Entry
}
