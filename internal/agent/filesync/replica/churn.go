package replica

import (
	"path"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// youngFor is how long a new path counts as temporary ("young"). Deleting a young file does not count against
// max_delete.
const youngFor = 10 * time.Minute

func (r *Replica) isYoung(n *node) bool {
	return n.Born != 0 && r.now().Sub(time.Unix(n.Born, 0)).Abs() < youngFor
}

// A loss classifies the files that were deleted locally, for the max_delete check.
type loss struct {
	counted []*node         // files that count against the limit
	moved   map[*node]*node // deleted old files, each mapped to a new file with the same content
	young   int             // files
}

// weigh classifies the pending local deletions. It does not count deletions that lose no data: temporary files, moved
// files, and files that git has packed.
func (v *visit) weigh() loss {
	l := loss{moved: map[*node]*node{}}
	copies := map[disk.Text][]*node{}
	packed := map[string]bool{}
	for name, n := range v.born {
		switch {
		case !v.isYoung(n):
			delete(v.born, name)
		case counts(n.have) > 0:
			copies[n.have.Data] = append(copies[n.have.Data], n)
			folder := path.Dir(name)
			if path.Ext(name) == ".pack" && strings.HasSuffix("/"+folder, "/objects/pack") {
				packed[path.Dir(path.Dir(folder))] = true
			}
		}
	}

	for _, n := range v.drift {
		switch same := copies[n.Data]; {
		case counts(n.Entry) == 0:
		case v.isYoung(n):
			l.young++
		case len(same) > 0:
			l.moved[n] = same[0]
			copies[n.Data] = same[1:]
		case !v.renamed(n) && !isPacked(n.path, packed):
			l.counted = append(l.counted, n)
		}
	}

	return l
}

// isPacked reports whether name lies in the objects or refs folder of one of the given git repositories.
func isPacked(name string, repositories map[string]bool) bool {
	for ; name != disk.Top && len(repositories) > 0; name = path.Dir(name) {
		if base := path.Base(name); (base == "objects" || base == "refs") && repositories[path.Dir(name)] {
			return true
		}
	}
	return false
}

// movedNames maps each pending deletion, and each folder above it, to whether all deleted content there still exists
// under another path.
func (v *visit) movedNames(l loss) map[string]bool {
	moved := map[string]bool{}
	for _, n := range v.drift {
		livesOn := counts(n.Entry) == 0 || l.moved[n] != nil || v.renamed(n)
		for name := n.path; name != disk.Top; name = path.Dir(name) {
			all, known := moved[name]
			moved[name] = livesOn && (all || !known)
		}
	}

	return moved
}

// inheritAge clears the creation time in the records of moved files. Deleting a recently created
// file does not count against the deletion limit max_delete, but mv followed by rm must count.
func (v *visit) inheritAge(l loss) {
	for _, n := range l.moved {
		record := n.Record
		record.Born = 0
		v.setRecord(n, record)
		v.changed = append(v.changed, n.path)
	}
}

// passTemporary sends the deletions of recently created paths to the peers while a mass deletion is
// paused, so that a lock file does not stay on the other servers. A path that was deleted together
// with an older folder waits with that folder.
func (v *visit) passTemporary() {
	held := map[string]bool{}
	for _, n := range v.drift {
		if !v.isYoung(n) {
			for name := n.path; name != disk.Top; name = path.Dir(name) {
				held[name] = true
			}
		}
	}

	for _, n := range v.drift {
		waits := false
		for name := n.path; name != disk.Top; name = path.Dir(name) {
			waits = waits || held[name] && v.drift[name] != nil
		}

		if !waits && !n.heal {
			v.accept(n)
		}
	}
}

// deleted returns how many files were deleted in the last hour. It subtracts its argument, the
// number of files that have since come back.
func (s *state) deleted(returned int) (files int) {
	for _, n := range s.Deleted {
		files += n
	}
	return max(0, files-returned)
}

// recount updates the last hour's per-minute counts of deleted files. It subtracts the files that
// have come back (returned), newest minute first, and adds the new deletions (gone) to the current
// minute.
func (s *state) recount(gone, returned int) {
	if len(s.Deleted) == 0 {
		s.Deleted = []int{0}
	}

	for i, n := range s.Deleted {
		s.Deleted[i] = max(0, n-returned)
		returned = max(0, returned-n)
	}

	s.Deleted[0] += gone
}
