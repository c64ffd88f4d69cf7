package replica

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// A Reason says why a file is in the trash.
type Reason string

// The reasons why a file is in the trash. Only Overwritten files may be evicted from it before they expire.
const (
	Deleted     Reason = "deleted"
	Overwritten Reason = "overwritten"
	Conflict    Reason = "conflict"
	Rescued     Reason = "rescued" // from a former origin, or from a server that has missed an Expiry; it never expires
)

// trashLayout is the format of the time that names a folder in the trash (bin). For any Reason but
// Deleted, a dash and the reason follow the time.
const trashLayout = "20060102T150405.000000Z"

// A bin is a folder in the trash. It holds what one batch removed for one reason, under the paths it had in the tree.
type bin struct {
	name   string
	time   time.Time
	reason Reason
	bytes  int64
	files  int
	sample string // one of the files
}

func newBin(at time.Time, reason Reason) *bin {
	b := &bin{name: at.Format(trashLayout), time: at, reason: reason}
	if reason != Deleted {
		b.name += "-" + string(reason)
	}
	return b
}

// listBins returns the bins in a trash folder, oldest first. It does not measure their sizes.
func listBins(trash string) (all []*bin, err error) {
	entries, err := os.ReadDir(trash)
	if os.IsNotExist(err) {
		return nil, nil
	}

	for _, entry := range entries {
		stamp, reason, _ := strings.Cut(entry.Name(), "-")
		if reason == "" {
			reason = string(Deleted)
		}

		if at, other := time.Parse(trashLayout, stamp); other == nil {
			all = append(all, &bin{name: entry.Name(), time: at, reason: Reason(reason)})
		}
	}

	return all, err
}

// nameCost is the number of bytes that each path counts in the trash besides its blocks, so that the size limit bounds
// empty files too.
const nameCost = 4 << 10

func (b *bin) measure(trash string) {
	b.bytes = 0
	b.files = 0
	folder := filepath.Join(trash, b.name)
	_ = filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
		b.bytes += nameCost
		if err == nil && !info.IsDir() {
			b.bytes += disk.Used(info)
			b.files++
			b.sample = strings.TrimPrefix(path, folder+"/")
		}

		return nil // what we can't read, we can't count
	})
}

// A ledger tracks the folders (bins) in the trash and their total size.
type ledger struct {
	bins      map[Reason][]*bin // the oldest first; nil until the trash was read
	trashed   int64             // bytes
	recountAt time.Time         // when a full trash may be measured again
}

// readTrash rebuilds the in-memory list of the trash's folders (bins) from the disk, where an operator may have deleted
// some. It measures the size of each new bin, or of every bin if the argument all is true.
func (r *Replica) readTrash(all bool) error {
	listed, err := listBins(r.trashFolder())
	if err != nil {
		return err
	}

	known := map[string]*bin{}
	for _, some := range r.bins {
		for _, b := range some {
			known[b.name] = b
		}
	}

	r.bins = map[Reason][]*bin{}
	r.trashed = 0
	for _, b := range listed {
		old := known[b.name]
		if old != nil {
			b = old // a visit may be filling it
		}
		if all || old == nil {
			b.measure(r.trashFolder())
		}

		r.bins[b.reason] = append(r.bins[b.reason], b)
		r.trashed += b.bytes
	}

	return nil
}

// evict frees space in the trash. It deletes the trash's folders (bins) of overwritten files, oldest first, until the
// callback enough returns true. It returns false if it can't free that much.
func (r *Replica) evict(enough func() bool) bool {
	for !enough() {
		if len(r.bins[Overwritten]) == 0 {
			return false
		}

		b := r.bins[Overwritten][0]
		if r.warn(emptying, os.RemoveAll(filepath.Join(r.trashFolder(), b.name))) {
			return false
		}

		r.bins[Overwritten] = r.bins[Overwritten][1:]
		r.trashed -= b.bytes
	}

	return true
}

// currentBin returns the folder in the trash (bin) where the current operation puts the files that it removes for this
// reason. It starts a new bin if there is none, or if the path name exists in it already.
func (v *visit) currentBin(name string, reason Reason) *bin {
	if some := v.bins[reason]; len(some) > 0 && slices.Contains(v.filling, some[len(some)-1]) {
		b := some[len(some)-1]
		if _, err := os.Lstat(filepath.Join(v.trashFolder(), b.name, name)); os.IsNotExist(err) {
			return b
		}
	}

	_, now := v.clocks()
	b := newBin(now, reason)
	b.bytes = nameCost * int64(1+strings.Count(name, "/"))
	v.bins[reason] = append(v.bins[reason], b)
	v.filling = append(v.filling, b)
	v.trashed += b.bytes

	return b
}
