package replica

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// decideDrift handles unsynced local changes (drift) on a server that may not send deletions to its
// peers. It reports new drift and, unless Rules.Keep is set, marks it to be undone. If that would
// remove too many files that the origin server does not know, those files stay until an operator
// decides.
func (v *visit) decideDrift() {
	if !v.caughtUp {
		return
	}

	extra := 0
	news := nodes{}
	for _, n := range v.drift {
		if n.Kind == disk.Gone && !n.heal {
			extra += counts(n.have)
		}

		if !n.reported {
			n.reported = true
			news[n.path] = n
		}
	}

	if len(news) > 0 {
		first := examples(news)[0]
		more := ""
		if len(news) > 1 {
			more = fmt.Sprintf(" and %d more", len(news)-1)
		}

		v.emit("DRIFT", slog.LevelWarn, "changed on %s, which is not the origin: %s (%s)%s",
			v.self, first.Path, first.What, more)
	}

	if v.rules.Keep {
		return
	}

	// The origin's guard has never seen these files. They may be the only copy of a site that the origin has lost.
	if extra > 0 && (v.files == 0 || v.rules.tooMany(extra, v.present) && !v.rescues(Deleted)) {
		v.paused = fmt.Sprintf("%d of %d files on %s are unknown to the origin. To move them to the trash, run drover files heal %s on %[3]s",
			extra, v.present, v.self, v.rules.Name)
	}

	for _, n := range v.drift {
		n.heal = n.heal || v.paused == "" || n.Kind != disk.Gone
	}
}

// examples describes how the first five of the given paths, in path order, differ on the disk from their records.
func examples(drift nodes) []Difference {
	var first []Difference
	for _, n := range slices.SortedFunc(maps.Values(drift), byPath)[:min(len(drift), 5)] {
		first = append(first, Difference{Path: disk.Text(n.path), What: Differ(n.Entry, n.have)})
	}
	return first
}

// Heal marks all unsynced local changes (drift) to be undone with the other servers' versions, and
// returns the number of paths. On the origin, that restores the deleted files that the check
// against mass deletions has kept on the peers.
func (r *Replica) Heal() (names int, err error) {
	err = r.visit(func(v *visit) error {
		v.scan()
		for _, n := range v.drift {
			n.heal = true
			n.ordered = true
		}

		// A pause must last until all names are back.
		names = len(v.drift)
		v.pausedAt = time.Time{}
		return nil
	})

	return names, err
}

// mostWanted is the most paths that one call of Wanted returns.
const mostWanted = 20000

// Wanted returns the locally changed paths that a peer should send again, so that its versions undo
// the changes. The peer requests this list after it has sent all its queued changes.
func (r *Replica) Wanted(from Sender) (paths []string, err error) {
	err = r.visit(func(v *visit) error {
		if from.Claim != v.claim() || !v.deletes() && !from.isOrigin() {
			return nil
		}

		if !v.caughtUp && !v.deletes() {
			v.caughtUp = true
			v.decide()
		}

		for _, n := range v.drift {
			if n.heal && len(paths) < mostWanted {
				paths = append(paths, n.path)
			}
		}

		return nil
	})

	return paths, err
}

// Forget drops this server's records of the given paths, which the origin (the only server that
// edits this tree) does not have. The files at those paths then count as unsynced local changes
// (drift).
func (r *Replica) Forget(from Sender, paths []string) error {
	return r.visit(func(v *visit) error {
		if err := v.admit(from); err != nil || !from.isOrigin() || v.rules.Merge {
			return err
		}

		v.caughtUp = false
		for _, name := range paths {
			if n, ok := v.all[name]; ok && name != disk.Top {
				v.setRecord(n, Record{})
			}
		}

		return nil
	})
}
