package replica

import (
	"path"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

func (x *index) offer(n *node) Offer {
	return Offer{Path: n.path, Record: n.Record, Link: x.firstLink(n), Used: n.stamp.Used}
}

// Offers returns the records to send to a peer, for the paths that the callback returns and for
// their hard links. It skips a path whose file differs from its record, because we can't send the
// recorded content.
//
// It runs the callback with the replica locked, so a folder's tombstone is never sent before the
// tombstones of its files.
func (r *Replica) Offers(paths func() []string) (offers []Offer, err error) {
	err = r.visit(func(v *visit) error {
		seen := map[string]bool{}
		for _, name := range paths() {
			if seen[name] {
				continue
			}

			named := v.node(name)
			for _, n := range append([]*node{named}, v.links(named)...) {
				if !seen[n.path] && !n.drifts() {
					offers = append(offers, v.offer(n))
				}
				seen[n.path] = true
			}
		}

		return nil
	})

	r.saveVersions()
	if !r.rules.Merge {
		unmove(offers)
	}

	return offers, err
}

// unmove clears the flag Moved in the tombstone of each folder in which some file was deleted
// rather than moved. A peer that was offline still has that file. If only the origin edits the
// tree, the peer puts the whole folder in its trash. With Moved set, the folder would count as
// overwritten there, and could be evicted before it expires.
func unmove(offers []Offer) {
	lost := map[string]bool{}
	for _, o := range offers {
		for name := o.Path; o.Kind == disk.Gone && !o.Moved && name != disk.Top; name = path.Dir(name) {
			lost[name] = true
		}
	}

	for i, o := range offers {
		offers[i].Moved = o.Moved && !lost[o.Path]
	}
}

// Records returns this server's record of every path in the tree, including the tombstones of deleted paths.
func (r *Replica) Records() ([]Offer, error) {
	defer r.saveIndex() // after a crash, the guard must know the files of a first scan
	return r.list(func(n *node) Record { return n.Record })
}

// OnDisk returns an Offer for each path on the disk, as last read, whatever its record says.
func (r *Replica) OnDisk() ([]Offer, error) {
	return r.list(func(n *node) Record { return Record{Entry: n.have} })
}

func (r *Replica) list(record func(*node) Record) (all []Offer, err error) {
	err = r.visit(func(v *visit) error {
		all = make([]Offer, 0, len(v.all))
		for _, n := range v.all {
			o := v.offer(n)
			o.Record = record(n)
			if o.Record != (Record{}) {
				all = append(all, o)
			}
		}

		return v.ctx.Err()
	})

	return all, err
}

// A Failure is one name that could not be synced.
type Failure struct {
	Path   disk.Text `json:"path"`
	Reason string    `json:"reason"`
}

func (f Failure) Error() string { return f.Path.String() + ": " + f.Reason }

// WithoutDeleted returns failures without the files that were deleted here during the transfer, as temporary files
// often are. Their tombstones follow, and a file that comes back is offered again.
func (r *Replica) WithoutDeleted(failures []Failure) []Failure {
	if len(failures) == 0 {
		return nil
	}

	_ = r.visit(func(v *visit) error { // on an error, all failures stay
		failures = slices.DeleteFunc(failures, func(f Failure) bool {
			n := v.all[string(f.Path)]
			if n == nil || n.Kind != disk.File {
				return false
			}
			_, err := v.look(n.path, watch.Touched)
			return err == nil && n.have.Kind == disk.Gone
		})

		return nil
	})

	return failures
}
