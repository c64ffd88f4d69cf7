package replica

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// The timing of the periodic scans (rechecks) that compare each file's inode and ctime with the
// stored values. They find the writes that inotify does not report: through a memory map, through a
// hard link outside the tree, or from another machine.
const (
	recheckPause = 3 * time.Second
	recheckShare = 200 // the pause is at least this multiple of the last recheck's duration

	blindPause   = time.Second // replaces recheckPause, as blindShare does recheckShare, if inotify misses part of the tree
	blindShare   = 10
	blindOverdue = 3 * time.Second

	// suspectFor is how long we read a file again after a change that inotify missed. More writes
	// to a mapped page change no stamp.
	suspectFor = 10 * time.Minute
)

// checks is the state of the periodic rechecks, which find changes that inotify does not report.
type checks struct {
	checked  time.Time            // when the last scan or recheck began
	took     time.Duration        // duration of the last recheck
	remote   bool                 // a part of the tree is on a network file system
	suspects map[string]time.Time // files, and their last unreported change
}

func (r *Replica) isBlind() bool { return r.remote || r.warnings[watching] != "" }

func (r *Replica) recheckIsDue() bool {
	pause := max(recheckPause, recheckShare*r.took)
	if r.isBlind() {
		pause = max(blindPause, blindShare*r.took)
	}
	return time.Since(r.checked) > pause
}

// recheck scans the tree for changes that inotify missed. Unlike scan, it reports no progress and skips files that a
// writer has open.
func (v *visit) recheck() {
	begin := time.Now()
	maps.DeleteFunc(v.suspects, func(_ string, at time.Time) bool { return time.Since(at) > suspectFor })

	w := walk{visit: v, changes: map[string]watch.Change{}, seen: map[string]bool{}, rechecks: true}
	for name := range v.suspects {
		w.changes[name] = watch.Written
	}

	w.enter(disk.Top, watch.Named)
	v.warn(watching, w.blind)
	v.checked = begin
	v.took = time.Since(begin)
}

// unchecked returns why the tree may have changes that we have not detected, or "".
func (r *Replica) unchecked() string {
	for _, job := range slices.Sorted(maps.Keys(r.warnings)) {
		if strings.HasPrefix(job, reading) {
			return r.warnings[job]
		}
	}

	if r.isBlind() && time.Since(r.checked) > blindOverdue {
		return cmp.Or(r.warnings[watching], "other machines can write to "+r.rules.Path+", and only a scan sees that")
	}

	return ""
}

// followMounts checks whether the mounts inside the tree have changed, which inotify does not
// report. If so, it makes the next operation scan the whole tree, as if the tree's folder had been
// replaced.
func (r *Replica) followMounts() {
	if !r.mountTable.Changed() {
		return
	}

	if mounts := r.innerMounts(); !slices.Equal(mounts, r.inner) {
		r.inner = mounts
		r.top = disk.Inode{}
	}
}

// innerMounts returns the names in the tree at which a file system is mounted.
func (r *Replica) innerMounts() []string {
	return slices.DeleteFunc(disk.MountsBelow(r.rules.Path), r.rules.Excludes)
}
