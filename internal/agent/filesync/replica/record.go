package replica

import (
	"cmp"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Record is the synced state of one path: what the servers agree should be there. A record of
// kind Gone is a tombstone: a server deleted the path.
type Record struct {
	disk.Entry
	// Version orders the records of a name in a merging tree. It is the file's time, but always
	// more than the version that the change replaced. So an edit beats what it was made from,
	// whatever the clocks say, and a deletion beats only what the origin had seen.
	Version int64 `json:"version,omitempty"`
	Deleted int64 `json:"deleted,omitempty"` // seconds since 1970
	Born    int64 `json:"born,omitempty"`    // when the name was created, in seconds since 1970; 0: long ago

	Moved bool `json:"moved,omitempty"` // in a tombstone: the content has another name, or a later release

	// Write and Seen are a dotted version vector. They order the records of a shared tree, and show
	// conflicts in a merging one.
	Write Write  `json:"write,omitzero"`
	Seen  Vector `json:"seen,omitempty"`  // Write, and all writes that it replaces
	Found bool   `json:"found,omitempty"` // a scan found the name when the agent started, so it may be a stale copy

	// Edit is set if Write changed only the owner, mode or xattrs. It is the last write that changed more.
	Edit Write `json:"edit,omitzero"`
}

// next returns a path's new record after a local change. r is its previous record, and e is what the disk
// holds after the change.
func (v *visit) next(r Record, e disk.Entry) Record {
	if v.finding {
		return v.found(e)
	}

	next := Record{Entry: e, Version: max(e.Mtime, r.Version+1), Born: r.Born}
	switch {
	case e.Kind == disk.Gone:
		next.Deleted = v.now().Unix()
		next.Born = 0
		if v.rules.Shared { // a found folder's version is below its time
			next.Version = max(next.Version, r.Mtime)
		}
	case e.Kind == disk.Folder && e.Mtime > r.Mtime && onlyTime(e, r.Entry):
		r.Entry = e // a side effect, which must not beat a chmod or a deletion elsewhere
		return r
	case r.Kind == disk.Gone:
		next.Born = v.now().Unix()
	}

	if !v.rules.Merge {
		return next
	}

	next.Seen = r.Seen
	next.Found = v.crashed && e.Kind != disk.Gone
	if next.Found && e.Kind == disk.Folder {
		next.Version = r.Version + 1
	}

	if v.rules.Shared && onlyAttributes(r.Entry, e) {
		next.Edit = cmp.Or(r.Edit, r.Write)
	}

	return v.sign(next)
}

// Newer reports whether r wins over o. The order is total, so all servers pick the same winner.
func (r Record) Newer(o Record) bool {
	return cmp.Or(
		cmp.Compare(r.Version, o.Version), cmp.Compare(r.Kind, o.Kind), cmp.Compare(r.Mtime, o.Mtime),
		cmp.Compare(r.Size, o.Size), cmp.Compare(r.Data, o.Data), cmp.Compare(r.Mode, o.Mode),
		cmp.Compare(r.UID, o.UID), cmp.Compare(r.GID, o.GID), cmp.Compare(r.Xattrs, o.Xattrs),
	) > 0
}

// An Offer is the record of one path, as a server sends it to a peer.
type Offer struct {
	Path string
	Record
	Link string // the first of a file's hard links, if that is not Path
	Used int64  // bytes on disk
}

// Room returns the disk space that the offered file needs, in bytes.
func (o Offer) Room() int64 { return min(o.Size, o.Used) }

// ComparePaths orders paths so that a folder comes before its contents.
func ComparePaths(a, b string) int {
	if a == disk.Top {
		a = ""
	}
	if b == disk.Top {
		b = ""
	}

	return strings.Compare(a, b)
}

// A Difference is a path that differs from its record or from another server's copy, and how it differs.
type Difference = wire.Difference

// Differ returns how have differs from want: "missing", "extra", "content", "time" or "attributes". It returns "" if
// they are equal.
func Differ(want, have disk.Entry) string {
	switch {
	case have == want:
		return ""
	case have.Kind == disk.Gone:
		return "missing"
	case want.Kind == disk.Gone:
		return "extra"
	case !have.SameData(want):
		return "content"
	case onlyTime(want, have):
		return "time"
	}

	return "attributes"
}

func onlyTime(a, b disk.Entry) bool {
	a.Mtime = b.Mtime
	return a == b
}

// onlyAttributes reports whether two versions of an existing path differ at most in owner, mode and
// extended attributes. It ignores a folder's mtime, which changes whenever a name in the folder
// does.
func onlyAttributes(a, b disk.Entry) bool {
	timeMatches := a.Kind == disk.Folder || a.Mtime == b.Mtime
	return a.Kind != disk.Gone && a.SameData(b) && timeMatches
}

// counts returns 1 if e counts as a file, and 0 for a folder or a missing path.
func counts(e disk.Entry) int {
	if e.Kind == disk.Gone || e.Kind == disk.Folder {
		return 0
	}
	return 1
}
