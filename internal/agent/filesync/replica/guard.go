package replica

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

const (
	// Deletions wait until none has followed for quietTime, so that the guard sees an rm -rf as a whole.
	quietTime   = 200 * time.Millisecond
	longestWait = 5 * time.Second
	// guardMinutes is how many minutes a deletion counts against max_delete. They are minutes of running time, so
	// neither a restart nor a clock change resets the count.
	guardMinutes = 60
	// updateTime is how long an updater may take to put back the files that it has deleted.
	updateTime = 2 * time.Minute
	// tombstoneLife is how long a one-way tree keeps the record of a deletion. A merging tree keeps
	// it forever, and a shared one until its Expiry.
	tombstoneLife = 30 * 24 * time.Hour
)

// guard is the state of the check against mass deletions, and of the decisions about drift. Drift
// is a local change on the disk that has not been recorded, and so does not go to the peers.
type guard struct {
	first, last time.Time // when the first and the last undecided drift was seen
	decided     int       // how much drift there was after the last decision
	before      int       // files in the tree before the drift began
	caughtUp    bool      // the origin has offered all it has, so what differs now is drift
	paused      string    // why deletions are paused, as a message to the operator; "" if they are not
	pausedAt    time.Time // zero after a restart
	mostHeld    int       // the most deleted files held back during this pause
	examples    []Difference
	healed      int
}

func (g *guard) unsettle() {
	g.last = time.Now()
	if g.first.IsZero() {
		g.first = g.last
	}
}

// review decides what to do about unrecorded local changes (drift), once none has appeared for
// quietTime, or longestWait after the first at the latest. It returns how long to wait before the
// next review.
func (v *visit) review() time.Duration {
	if v.first.IsZero() && len(v.drift) == v.decided && v.state.Paused == (v.paused != "" && v.deletes()) {
		return longestWait
	}

	if wait := min(quietTime-time.Since(v.last), longestWait-time.Since(v.first)); wait > 0 {
		return wait
	}

	v.decide()
	return longestWait
}

func (v *visit) decide() {
	if v.ctx.Err() != nil || v.checkMounts() != nil { // the scan may have seen only a part
		return
	}

	was := v.paused
	v.first = time.Time{}
	v.paused = ""

	if !v.deletes() {
		v.decideDrift()
	} else if err := v.decideDeletions(); v.warn("pass on deletions", err) {
		v.unsettle()
	}

	if was == "" && v.paused != "" {
		v.emit("PAUSED", slog.LevelError, "%s", v.paused)
	} else if was != "" && v.paused == "" {
		v.emit("RESUMED", slog.LevelInfo, "deletions are no longer paused")
	}

	v.decided = len(v.drift)
	v.examples = examples(v.drift)
}

// decideDeletions accepts the local deletions so that they go to the peers. If they exceed max_delete or empty the
// tree, it pauses them for an operator.
func (v *visit) decideDeletions() error {
	l := v.weigh()
	gone := len(l.counted)
	earlier := v.state.deleted(v.returned)

	// An empty tree may be a wrong disk. A shared tree has its own check for that, and its users
	// may delete their last file.
	lossCounts := gone+l.young > v.rules.FreeDeletes || gone > 0 && !v.rules.Shared
	emptied := v.present == 0 && lossCounts
	if emptied {
		gone += l.young
	}

	total := max(v.before, gone) + earlier
	withinLimit := !emptied && (gone == 0 || !v.rules.tooMany(gone+earlier, total))
	if withinLimit && !v.staysPaused(gone) {
		return v.passOn(l)
	}

	if !emptied {
		v.passTemporary()
	}
	if len(v.drift) == 0 {
		return v.passOn(l)
	}

	v.paused = fmt.Sprintf("%d of %d files were deleted on %s. The other servers still have %d of them. "+
		"To delete them there: drover files confirm %s. To get them back: drover files heal %[5]s", gone+earlier, total, v.self, gone, v.rules.Name)
	v.mostHeld = max(v.mostHeld, gone)

	if v.state.Paused {
		return nil
	}

	v.pausedAt = v.now()
	v.mostHeld = gone
	return v.store(func(s *state) { s.Paused = true })
}

// staysPaused reports whether deletions stay paused although the number of missing files (gone) is
// below the limit for mass deletions. The pause ends by itself only if files come back within
// updateTime, as during a software update. If they come back later, the rest may be files that a
// restore lacked, so an operator decides.
func (v *visit) staysPaused(gone int) bool {
	return v.state.Paused && (gone >= v.mostHeld || v.now().Sub(v.pausedAt) > updateTime)
}

// passOn lets the pending local deletions go to the peers. It first adds them to the stored count
// for the max_delete check, and ends any pause of deletions. It then writes their tombstones to the
// index.
func (v *visit) passOn(l loss) error {
	if len(l.counted) > 0 || v.returned > 0 || v.state.Paused {
		if err := v.store(func(s *state) { s.Paused = false; s.recount(len(l.counted), v.returned) }); err != nil {
			return err
		}
	}

	v.returned = 0
	v.inheritAge(l)

	moved := v.movedNames(l)
	for _, n := range v.drift {
		v.accept(n)
		n.Moved = n.Kind == disk.Gone && moved[n.path]
	}

	for _, n := range l.counted {
		n.counted = n.Kind == disk.Gone
	}

	return nil
}

// age runs once a minute. It shifts the per-minute counts of deletions, drops expired tombstones,
// and forgets the paths that are no longer new enough to count as temporary files.
func (r *Replica) age() {
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.state.Deleted) > 0 && slices.Max(r.state.Deleted) > 0 && !r.state.Paused {
		r.warn("count deletions", r.store(func(s *state) {
			s.Deleted = append([]int{0}, s.Deleted[:min(len(s.Deleted), guardMinutes-1)]...)
		}))
	}

	maps.DeleteFunc(r.born, func(_ string, n *node) bool { return !r.isYoung(n) })
	if r.rules.Merge {
		return
	}

	oldest := time.Now().Add(-tombstoneLife).Unix()
	for _, n := range r.all {
		if n.Deleted != 0 && n.Deleted < oldest {
			r.setRecord(n, Record{})
		}
	}
}
