package replica

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// spare returns how many bytes we may still write to a file system. We leave 2% of it to other
// programs, at most 256 MiB.
func spare(s disk.Space) int64 { return s.Free - min(s.Size/50, 256<<20) }

// smallFile is the size, in bytes, up to which a file may use the last sixteenth of the trash. A
// file must fit in the trash to be deleted, so this reserve lets a lock file be deleted when a
// video no longer fits.
const smallFile = 64 << 10

// trashLimit returns the trash's maximum size in bytes: Rules.TrashSize, or by default a tenth of its file system.
func (r *Replica) trashLimit(work disk.Space) int64 { return cmp.Or(r.rules.TrashSize, work.Size/10) }

// makeRoom evicts overwritten files until size more bytes fit in the trash, or returns an error. device is the file
// system that holds those bytes.
func (v *visit) makeRoom(size int64, device uint64, reason Reason) error {
	work, err := disk.SpaceAt(v.rules.Work)
	if os.IsNotExist(err) && os.MkdirAll(v.rules.Work, 0o700) == nil {
		work, err = disk.SpaceAt(v.rules.Work)
	}
	if err == nil && v.bins == nil {
		err = v.readTrash(true)
	}
	if err != nil {
		return err
	}

	limit := v.trashLimit(work)
	if size > smallFile {
		limit -= limit / 16
	}

	fits := func() bool { return v.trashed-v.inherited()+size <= limit }
	freeSpace := func() bool {
		if v.evict(fits) {
			return true
		}
		return reason != Overwritten && v.recountTrash() && v.evict(fits)
	}
	if size > limit || !freeSpace() {
		return fmt.Errorf("the trash on %s is full: raise trash_size, or delete folders in %s", v.self, v.trashFolder())
	}

	if device != work.Device && !v.evict(func() bool { return v.workSpare() >= size }) { // it takes a copy
		return fmt.Errorf("the disk of the trash on %s is full: make room for %s", v.self, v.trashFolder())
	}

	return nil
}

// inherited returns the size of the deleted files that an older Drover has left in the trash. They
// don't count against its limit, because 0.2.0 had none, and did not tell them from overwritten
// versions.
func (r *Replica) inherited() (bytes int64) {
	for _, b := range r.bins[Deleted] {
		if b.time.UnixMicro() >= r.state.TrashSince {
			break
		}
		bytes += b.bytes
	}

	return bytes
}

// recountTrash measures the trash's size again, in case an operator has deleted files there, and reports whether it
// measured. It does nothing if called again too soon, so that measuring takes at most a tenth of the time.
func (v *visit) recountTrash() bool {
	begin := time.Now()
	if begin.Before(v.recountAt) {
		return false
	}

	err := v.readTrash(true)
	v.recountAt = begin.Add(10 * time.Since(begin))
	return err == nil
}

// workSpare returns how many more bytes fit in Rules.Work, the folder for the trash and for
// incoming files. It subtracts the space reserved for transfers in progress.
func (r *Replica) workSpare() int64 {
	work, _ := disk.SpaceAt(r.rules.Work) // then nothing fits
	return spare(work) - r.expected()
}

func (r *Replica) expected() (bytes int64) {
	for _, some := range r.coming {
		bytes += some
	}
	return bytes
}

// reserve reserves size bytes of disk space for files from the peer sender, and reports whether it
// could. They must fit both in the tree and in the folder where they arrive first (Rules.Work). It
// may evict overwritten files from the trash.
func (v *visit) reserve(sender string, size int64) bool {
	if size == 0 {
		return true
	}

	tree, err := v.root.Space()
	work, _ := disk.SpaceAt(v.rules.Work)
	if err != nil || work.Device != tree.Device && spare(tree)-v.expected() < size {
		return false
	}

	if v.bins == nil {
		_ = v.readTrash(true) // then there is nothing to evict
	}

	short := size - spare(work) + v.expected()
	if short > 0 && (short > v.evictable() || !v.evict(func() bool { return v.workSpare() >= size })) {
		return false
	}

	v.coming[sender] += size
	return true
}

func (r *Replica) evictable() (bytes int64) {
	for _, b := range r.bins[Overwritten] {
		bytes += b.bytes
	}
	return bytes
}

// dropLeftovers removes the files left by the sender's earlier deliveries. It keeps the files that are offered again,
// and the largest of the rest, which may be an interrupted transfer that resumes after the small files.
func (d *Delivery) dropLeftovers() {
	offered := map[string]bool{}
	for _, o := range d.offers {
		offered[filepath.Join(d.Folder, o.Path)] = true
	}

	sizes := map[string]int64{}
	var left []string
	_ = filepath.Walk(d.Folder, func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && !offered[path] {
			left = append(left, path)
			sizes[path] = info.Size()
		}
		return nil
	})

	slices.SortFunc(left, func(a, b string) int { return cmp.Compare(sizes[b], sizes[a]) })
	for _, path := range left[min(1, len(left)):] {
		_ = os.Remove(path) // Tidy tries again
	}
}

// resumeTime is how long we keep the unfinished files of a server that sends nothing.
const resumeTime = 24 * time.Hour

// dropAbandoned removes the unfinished files of each sender that has delivered nothing for resumeTime.
func (r *Replica) dropAbandoned() {
	senders, _ := os.ReadDir(r.incoming(""))
	for _, s := range senders {
		_, busy := r.coming[s.Name()]
		if info, err := s.Info(); err == nil && !busy && r.now().Sub(info.ModTime()) > resumeTime { // each delivery makes a Basis in it
			r.Tidy(s.Name())
		}
	}
}
