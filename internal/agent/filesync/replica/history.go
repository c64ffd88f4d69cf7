package replica

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// A Write identifies one change of a path: which server made it, and its number among that server's
// changes of the path.
type Write struct {
	Writer string `json:"writer"` // a random ID of one server's records
	Number int64  `json:"number"` // milliseconds since 1970, but more than the writer's last number for the name
}

// A Vector is a version vector: for each server, the latest of its changes to a path (Write) that a
// record includes. It is sorted text of the form "WRITER:NUMBER ...", so that records can be
// compared with ==.
type Vector string

func (v Vector) numbers() map[string]int64 {
	all := map[string]int64{}
	for field := range strings.FieldsSeq(string(v)) {
		writer, number, _ := strings.Cut(field, ":")
		all[writer], _ = strconv.ParseInt(number, 10, 64) // a bad number covers nothing
	}
	return all
}

func (v Vector) covers(w Write) bool { return v.numbers()[w.Writer] >= w.Number }

func (v Vector) union(other Vector) Vector {
	if v == other {
		return v
	}

	all := v.numbers()
	for writer, number := range other.numbers() {
		all[writer] = max(all[writer], number)
	}

	var fields []string
	for _, writer := range slices.Sorted(maps.Keys(all)) {
		fields = append(fields, string(Write{writer, all[writer]}.vector()))
	}

	return Vector(strings.Join(fields, " "))
}

func (w Write) vector() Vector { return Vector(w.Writer + ":" + strconv.FormatInt(w.Number, 10)) }

// sign marks a record as a new change by this server: it sets the field Write, and adds that to the
// version vector Seen. It returns the result.
func (r *Replica) sign(record Record) Record {
	writer := r.state.Writer
	record.Write = Write{writer, max(r.now().UnixMilli(), record.Seen.numbers()[writer]+1, r.state.Expiry.Seen.numbers()[writer]+1)}
	record.Seen = record.Seen.union(record.Write.vector())
	return record
}

// replaces reports whether r supersedes o: r's writer had seen o, and o's writer had not seen r.
func (r Record) replaces(o Record) bool { return r.Seen.covers(o.Write) && !o.Seen.covers(r.Write) }

// rank orders concurrent changes of different kinds: an edit beats a deletion, and a folder beats a file.
func (r Record) rank() int {
	switch r.Kind {
	case disk.Gone:
		return 0
	case disk.Folder:
		return 2
	}

	return 1
}

// deletes reports whether r is a tombstone from a server that had already seen the content of
// record o. That server then missed at most a change of attributes.
func (r Record) deletes(o Record) bool {
	return r.Kind == disk.Gone && o.Edit != Write{} && r.Seen.covers(o.Edit)
}

// beats reports whether r wins over o, another record of the same path, in a tree where every
// server may edit and delete. Of two different records, exactly one wins.
func (r Record) beats(o Record) bool {
	ours := r.Seen.covers(o.Write)
	theirs := o.Seen.covers(r.Write)
	switch {
	case r.Write == o.Write:
		r.Version = o.Version // only a folder's time can differ
	case ours != theirs:
		return ours
	case ours: // each has won over the other somewhere; only a total order ends that
	case r.deletes(o) || o.deletes(r):
		return r.deletes(o)
	case r.rank() > o.rank() && !r.Found:
		return true
	case o.rank() > r.rank() && !o.Found:
		return false
	}

	order := cmp.Or(
		cmp.Compare(r.Version, o.Version), cmp.Compare(r.rank(), o.rank()),
		cmp.Compare(o.Write.Number, r.Write.Number), cmp.Compare(r.Write.Writer, o.Write.Writer),
	)

	return order > 0 || order == 0 && r.Newer(o)
}

// join merges our record of a path with a peer's, in a tree where every server may edit and delete,
// and returns the result.
//
// If our record wins a conflict, it stays unchanged. Only a server that has the losing version
// merges the two version vectors, and it saves the losing content when it does. So no server takes
// a conflict for a plain overwrite before that content is safe.
func join(ours, theirs Record) Record {
	winner := theirs
	switch {
	case theirs == Record{}:
		return ours
	case ours == Record{}:
		return theirs
	case theirs.beats(ours):
	case ours.Write != theirs.Write:
		return ours
	default:
		winner = ours
	}

	if ours.Write == theirs.Write {
		winner.Born = min(ours.Born, theirs.Born)
	}

	winner.Version = max(ours.Version, theirs.Version)
	winner.Seen = ours.Seen.union(theirs.Seen)
	return winner
}
