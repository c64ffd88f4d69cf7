package replica

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// A Delivery is a batch of a peer's changes on its way into the tree. The caller fetches the files
// listed in Needs into the directory Folder, and then calls Commit. Each sender may have one
// delivery at a time.
type Delivery struct {
	Needs  []string
	Folder string // may hold the beginning of a file from an interrupted delivery
	Basis  string // holds older or similar files under the same paths
	Sparse bool   // one of the files has holes

	replica *Replica
	from    Sender
	offers  []Offer
	arrived map[string]error      // for each needed file: nil once it is in Folder and right
	before  map[string]disk.Entry // our shorter version of a needed file; after verify, only if the file begins with it
}

func (r *Replica) incoming(sender string) string {
	return filepath.Join(r.rules.Work, "incoming", sender)
}

// Tidy removes the folder in which files from the named peer wait before they enter the tree, with
// all that is left in it.
func (r *Replica) Tidy(sender string) { _ = os.RemoveAll(r.incoming(sender)) }

// Expect begins a Delivery of offers. It lists in Needs the files whose content must be fetched, and reserves disk
// space for them.
func (r *Replica) Expect(from Sender, offers []Offer) (*Delivery, error) {
	d := &Delivery{
		Folder:  filepath.Join(r.incoming(from.Name), "files"),
		Basis:   filepath.Join(r.incoming(from.Name), "basis"),
		replica: r,
		from:    from,
		offers:  offers,
		arrived: map[string]error{},
		before:  map[string]disk.Entry{},
	}

	d.dropLeftovers()
	return d, r.visit(func(v *visit) error {
		if err := v.admit(from); err != nil {
			return err
		}

		_ = os.RemoveAll(d.Basis) // a wrong basis only costs time
		broken := cmp.Or(os.MkdirAll(d.Folder, 0o700), os.MkdirAll(d.Basis, 0o700))
		v.coming[from.Name] = 0

		coming := map[string]disk.Entry{}
		for _, o := range offers {
			if o.Kind != disk.File {
				continue
			}

			n, err := v.takes(from, o)
			if n == nil || err != nil { // Commit reports the error
				continue
			}

			coming[o.Path] = o.Entry
			linksToComing := o.Link != "" && coming[o.Link] == o.Entry
			if linksToComing || v.linkFor(o) != nil || v.reusable(n, o) {
				continue
			}

			if broken != nil || !v.reserve(from.Name, d.rest(o)) {
				d.arrived[o.Path] = cmp.Or[error](broken, unix.ENOSPC) // rsync would give up on the whole batch
				continue
			}

			if n.have.Kind == disk.File && n.have.Size < o.Size {
				d.before[o.Path] = n.have
			}

			d.Sparse = d.Sparse || o.Used < o.Size
			d.Needs = append(d.Needs, o.Path)
			d.arrived[o.Path] = nil
			d.findBasis(v, n, o)
		}

		return nil
	})
}

// rest returns how many bytes of the offered file are not yet in d.Folder.
func (d *Delivery) rest(o Offer) int64 {
	at := filepath.Join(d.Folder, o.Path)
	info, err := os.Lstat(at)
	if err == nil && !info.IsDir() {
		return max(0, o.Room()-info.Size())
	}
	if err == nil {
		_ = os.RemoveAll(at) // the name was a folder's in an earlier delivery
	}

	return o.Room()
}

// findBasis links or copies a local file into the folder d.Basis, so that rsync fetches only the difference from it. It
// picks a file that has the content which the peer offers, as after a rename, or else the old version of the file.
func (d *Delivery) findBasis(v *visit, n *node, o Offer) {
	basis := cmp.Or(v.holder(o.Data), n)
	if basis.have.Size < deltaSize {
		return
	}

	work, _ := disk.SpaceAt(d.Basis)
	if work.Device == basis.stamp.Device || v.workSpare() >= basis.stamp.Used { // a link, or a copy
		_ = v.root.Keep(v.ctx, basis.path, filepath.Join(d.Basis, o.Path)) // without it, rsync sends the whole file
	}
}

// Abandon releases the disk space that Expect reserved for the delivery's files. Call it if no Commit follows.
func (d *Delivery) Abandon() {
	d.replica.mu.Lock()
	defer d.replica.mu.Unlock()
	delete(d.replica.coming, d.from.Name)
}

// Commit verifies the files fetched from the peer, and applies the delivery's changes to the tree.
// fetchErr is the error of the transfer, if any. A path that fails is listed in failures, and does
// not stop the others.
func (d *Delivery) Commit(fetchErr error) (failures []Failure, err error) {
	_ = os.RemoveAll(d.Basis)
	d.Abandon() // the files take their own room by now

	for _, o := range d.offers {
		if err, needed := d.arrived[o.Path]; needed && err == nil {
			d.arrived[o.Path] = d.verify(o, fetchErr)
		}
	}

	if err := d.flush(); err != nil {
		return nil, err
	}

	err = d.replica.visit(func(v *visit) error {
		if err := v.admit(d.from); err != nil {
			return err
		}

		for _, o := range d.offers {
			if err := v.apply(d, o); err != nil {
				failures = append(failures, Failure{disk.Text(o.Path), err.Error()})
			}
		}

		return nil
	})

	d.replica.saveVersions()
	return failures, err
}

func (d *Delivery) verify(o Offer, fetchErr error) error {
	at := filepath.Join(d.Folder, o.Path)
	err := disk.Verify(d.replica.ctx, at, o.Entry)
	if old, ok := d.before[o.Path]; ok && err == nil && !disk.Extends(d.replica.ctx, at, old) {
		delete(d.before, o.Path)
	}
	if !errors.Is(err, disk.ErrContent) {
		return err
	}
	if fetchErr == nil { // there is nothing to resume
		_ = os.Remove(at)
	}

	return cmp.Or(fetchErr, err)
}

// flush syncs the received files to the disk before they are renamed into place, if all servers send changes (Merge).
// Otherwise a power cut could leave an empty file, which would look like an edit and spread. Other trees need no flush:
// their receivers never send, and treat such a file as a local change to undo.
func (d *Delivery) flush() error {
	if !d.replica.rules.Merge {
		return nil
	}

	const few = 16
	if len(d.Needs) <= few {
		for _, name := range d.Needs {
			if d.arrived[name] == nil {
				d.arrived[name] = atomicfile.Sync(filepath.Join(d.Folder, name))
			}
		}
		return nil
	}

	work, err := disk.Open(d.Folder)
	if err != nil {
		return err
	}
	defer work.Close()

	return work.Sync()
}

// content returns where the fetched file for the tree's path name is stored. It fails unless that file arrived intact.
func (d *Delivery) content(name string) (string, error) {
	err, needed := d.arrived[name]
	if !needed {
		err = disk.ErrContent
	}
	return filepath.Join(d.Folder, name), err
}
