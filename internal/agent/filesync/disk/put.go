package disk

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// spareName is the temporary name of a finished file until it is renamed into place. Linux can replace a name
// atomically only by a rename.
const spareName = ".drover-new"

// replace calls create to make a file under spareName in name's folder, and then renames that file to name.
func (r *Root) replace(name string, create func(spare string) error) error {
	return r.in(name, func(folder, base string) error {
		spare := folder + spareName
		defer func() { _ = os.Remove(spare) }() // usually renamed already

		if err := create(spare); err != nil {
			return err
		}

		return unix.Rename(spare, folder+base)
	})
}

// Make puts an empty folder, a symbolic link or a FIFO at name.
func (r *Root) Make(name string, e Entry) error {
	return r.replace(name, func(spare string) error { return create(spare, e) })
}

func create(path string, e Entry) (err error) {
	switch e.Kind {
	case Folder:
		err = unix.Mkdir(path, 0o700)
	case Symlink:
		err = unix.Symlink(string(e.Data), path)
	case FIFO:
		err = unix.Mkfifo(path, 0o600)
	default:
		err = fmt.Errorf("unknown kind of file %d", e.Kind)
	}

	if err != nil {
		return err
	}

	return setAttributes(path, e)
}

// Link makes name a hard link to another file of the tree.
func (r *Root) Link(name, other string) error {
	return r.replace(name, func(spare string) error {
		return r.in(other, func(folder, base string) error { return unix.Link(folder+base, spare) })
	})
}

// Put moves a file from outside the tree to name, with the attributes of e.
func (r *Root) Put(name, from string, e Entry) error {
	if err := setAttributes(from, e); err != nil {
		return err
	}

	err := r.in(name, func(folder, base string) error { return unix.Rename(from, folder+base) })
	if !errors.Is(err, unix.EXDEV) {
		return err
	}

	if err := r.replace(name, func(spare string) error { return copyFile(from, spare, e) }); err != nil {
		return err
	}

	return os.Remove(from)
}

// RemoveEmpty removes a folder. Its error is unix.ENOTEMPTY if something is in it.
func (r *Root) RemoveEmpty(name string) error {
	return r.in(name, func(folder, base string) error { return unix.Rmdir(folder + base) })
}
