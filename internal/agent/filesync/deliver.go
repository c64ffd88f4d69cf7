package filesync

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/rsync"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A batch is the changed paths that one request offers to a peer, and whose files one run of rsync sends. It ends at
// batchNames paths or batchBytes bytes. Files of largeFile bytes or more go in separate batches, after the small files.
const (
	batchNames = 2000
	batchBytes = 32 << 20
	largeFile  = 4 << 20
)

// A phase orders the offers within one round of sending. Small files don't wait for large files, a symlink comes after
// its target, and old files are deleted only after the new files have arrived.
type phase int

const (
	clearing phase = iota // in a merging tree, a folder must be empty before a file can take its name
	smallFiles
	largeFiles
	symlinks
	deletions
)

// inTheWay returns the deleted paths whose parent folder, or a folder further up, the offers
// replace with something that is not a folder, such as a file or a symlink.
func inTheWay(offers []replica.Offer) map[string]bool {
	files, below := map[string]bool{}, map[string]bool{}
	for _, o := range offers {
		if o.Kind != disk.Gone && o.Kind != disk.Folder {
			files[o.Path] = true
		}
	}

	for _, o := range offers {
		for name := o.Path; o.Kind == disk.Gone && name != path.Dir(name); name = path.Dir(name) {
			if files[name] {
				below[o.Path] = true
			}
		}
	}

	return below
}

func (t *tree) phase(o *replica.Offer, blocking map[string]bool) phase {
	switch {
	case o.Kind == disk.Gone && t.Merge && blocking[o.Path]:
		return clearing
	case o.Kind == disk.Gone:
		return deletions
	case o.Kind == disk.Symlink:
		return symlinks
	case o.Size >= largeFile:
		return largeFiles
	}

	return smallFiles
}

// batches sorts offers by phase and path, and splits them into batches. A batch never spans two phases.
func (t *tree) batches(offers []replica.Offer) (batches [][]replica.Offer) {
	blocking := inTheWay(offers)
	phase := func(o *replica.Offer) phase { return t.phase(o, blocking) }
	slices.SortFunc(offers, func(a, b replica.Offer) int {
		order := replica.ComparePaths(a.Path, b.Path)
		if a.Kind == disk.Gone && t.Merge { // files before their folder
			order = -order
		}
		return cmp.Or(cmp.Compare(phase(&a), phase(&b)), order)
	})

	for len(offers) > 0 {
		n := 0
		size := int64(0)
		for ; n < min(len(offers), batchNames) && size < batchBytes && phase(&offers[n]) == phase(&offers[0]); n++ {
			size += offers[n].Size
		}

		batches = append(batches, offers[:n])
		offers = offers[n:]
	}

	return batches
}

func sizeOf(offers []replica.Offer) (bytes int64) {
	for _, o := range offers {
		bytes += o.Size
	}
	return bytes
}

// deliver offers the queued paths to the peer, and records in s.failed the paths that the peer could not apply. It
// returns an error if a whole request fails.
func (s *sender) deliver(ctx context.Context) error {
	if !s.requeue() {
		return nil
	}

	offers, err := s.tree.replica.Offers(s.take)
	if err != nil {
		return err
	}

	s.update(func() { s.sending = len(offers) })
	done := int64(0)
	total := sizeOf(offers)
	s.meter.Begin("sending", total, progress.Bytes)

	for _, batch := range s.tree.batches(offers) {
		done += sizeOf(batch)

		failures, err := s.offer(ctx, slices.DeleteFunc(batch, s.mustWait))
		if err != nil {
			return err
		}

		s.meter.Set(done, total)
		failures = s.tree.replica.WithoutDeleted(failures)
		s.update(func() {
			s.sending -= len(batch)
			for _, f := range failures {
				s.failed[string(f.Path)] = f.Reason
			}
		})
	}

	return nil
}

const waiting = "waits for other files"

// mustWait reports whether a change must be held back because the peer failed to apply other paths,
// and if so adds it to s.failed. It holds back a symlink whose target has not arrived, and the
// deletion of old releases while the peer's symlink to the current release is outdated. If all
// servers send changes (Merge), it also holds back the deletion of a folder that is not yet empty
// on the peer.
func (s *sender) mustWait(o replica.Offer) (wait bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch o.Kind {
	case disk.Gone:
		wait = s.failed[replica.CurrentLink] != "" && disk.Within(o.Path, releasesFolder)
		if s.tree.Merge { // a folder that is not empty would come back
			for name := range s.failed {
				wait = wait || disk.Within(name, o.Path)
			}
		}

	case disk.Symlink:
		target := path.Join(path.Dir(o.Path), string(o.Data))
		if path.IsAbs(string(o.Data)) {
			target = strings.TrimPrefix(path.Clean(string(o.Data)), s.tree.Path+"/")
		}

		for name, reason := range s.failed { // a refused file will never arrive
			wait = wait || disk.Within(name, target) && reason != replica.ErrSetuid.Error()
		}
	}

	if wait {
		s.failed[o.Path] = waiting
	}

	return wait
}

func (s *sender) offer(ctx context.Context, batch []replica.Offer) ([]replica.Failure, error) {
	r, err := s.call.roundTrip(request{Op: opOffer, Expiry: s.tree.replica.Expiry(), Claim: s.claim, Offers: batch})
	if err != nil || len(r.Paths) == 0 {
		return r.Failures, err
	}

	var files []string // only what we have offered, whatever the other side asks for
	slices.Sort(r.Paths)

	for _, o := range batch {
		if _, needed := slices.BinarySearch(r.Paths, o.Path); needed && o.Kind == disk.File {
			files = append(files, o.Path)
		}
	}

	sendErr := rsync.Send(ctx, &stream{codec: s.call.codec, count: s.count}, s.tree.Path, files)
	r, err = s.call.await()
	if sendErr != nil && len(r.Failures) > 0 {
		s.tree.host.Log.Debug("rsync failed", "tree", s.tree.Name, "server", s.Name, "error", sendErr)
	}

	return r.Failures, err
}

func (s *sender) count(bytes int64) {
	s.meter.Add(bytes)
	s.update(func() { s.sent += bytes })
}
