package disk

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Keep saves the file name at the path to, outside the tree, and leaves the original in place. It makes a hard link, or
// a copy if linking fails, as it does across file systems.
func (r *Root) Keep(ctx context.Context, name, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return bare(err)
	}

	if r.in(name, func(folder, base string) error { return unix.Link(folder+base, to) }) == nil {
		return nil
	}

	return r.copyOut(ctx, name, to)
}

// MoveOut moves a file, or a folder with all that is in it, out of the tree.
func (r *Root) MoveOut(ctx context.Context, name, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return bare(err)
	}

	err := r.in(name, func(folder, base string) error { return unix.Rename(folder+base, to) })
	if !errors.Is(err, unix.EXDEV) {
		return err
	}

	if err := r.copyOut(ctx, name, to); err != nil {
		_ = os.RemoveAll(to) // half a copy would only fill the disk
		return err
	}

	return r.RemoveAll(name)
}

// RemoveAll removes a file, or a folder with all that is in it.
func (r *Root) RemoveAll(name string) error {
	return r.in(name, func(folder, base string) error { return os.RemoveAll(folder + base) })
}

func (r *Root) copyOut(ctx context.Context, name, to string) error {
	e, _, err := r.Read(ctx, name, Entry{}, Stamp{})
	switch {
	case err != nil || e.Kind == Gone:
		return err
	case e.Kind == File:
		return r.in(name, func(folder, base string) error { return copyFile(folder+base, to, e) })
	}

	if err := create(to, e); err != nil || e.Kind != Folder {
		return err
	}

	names, err := r.List(name, func(string) {})
	if err != nil {
		return err
	}

	for _, inner := range names {
		if err := r.copyOut(ctx, name+"/"+inner, to+"/"+inner); err != nil {
			return err
		}
	}

	return setAttributes(to, e)
}

// copyFile copies a file with its holes. The copy has no name until it is complete and on the disk.
func copyFile(from, to string, e Entry) error {
	source, err := os.OpenFile(from, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer source.Close()

	f, err := os.OpenFile(filepath.Dir(to), os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()

	err = eachBlock(source, e.Size, func(offset int64, block []byte) error {
		_, err := f.WriteAt(block, offset)
		return err
	})
	if err != nil {
		return err
	}

	fd := int(f.Fd())
	if err := errors.Join(f.Truncate(e.Size), setOpen(fd, e), f.Sync()); err != nil {
		return err
	}

	return unix.Linkat(unix.AT_FDCWD, pinned(fd), unix.AT_FDCWD, to, unix.AT_SYMLINK_FOLLOW)
}
