package privsep

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const (
	openBelow FileMethod[below]    = "open below"
	findBelow Method[below, Entry] = "find below"
)

func (p Policy) openBelow(_ context.Context, b below) (*os.File, error) {
	folder, err := p.openRoot(&b, Read)
	if err != nil {
		return nil, err
	}
	defer folder.Close()

	root, err := os.OpenRoot(pathOf(int(folder.Fd())))
	if err != nil {
		return nil, withoutPath(err)
	}
	defer root.Close()

	f, err := root.OpenFile(b.Name, readFlags, 0)
	if !escapes(err) {
		return regular(f, withoutPath(err))
	}

	f, _, err = p.follow(folder, b)
	if f, err = regular(f, err); err != nil { // opening a device can have effects
		return nil, err
	}
	defer f.Close()

	return openAt(unix.AT_FDCWD, pathOf(int(f.Fd())), readFlags|unix.O_CLOEXEC, 0)
}

func (p Policy) findBelow(_ context.Context, b below, _ []*os.File) (Entry, error) {
	folder, err := p.openRoot(&b, Look)
	if err != nil {
		return Entry{}, err
	}
	defer folder.Close()

	f, e, err := p.follow(folder, b)
	if err == nil {
		f.Close()
	}

	return e, err
}

// openRoot opens b's root with O_PATH, and takes from b what the policy does not allow.
func (p Policy) openRoot(b *below, needs Rights) (*os.File, error) {
	rights := p.Below(b.Root, b.Name)
	if rights&needs == 0 {
		return nil, ErrNotNamed
	}

	b.OuterLinks = b.OuterLinks && (needs == Look || rights&Leave != 0)

	folder, err := p.Open(b.Root, unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, &remoteError{fmt.Sprintf("%s: %v", b.Root, err), unix.EIO}
	}

	return folder, nil
}

// follow opens a name below a folder with O_PATH. Outside the folder, it reaches only what the
// owners of the folder and of each link could read.
func (p Policy) follow(folder *os.File, b below) (*os.File, Entry, error) {
	var owner unix.Stat_t
	if err := unix.Fstat(int(folder.Fd()), &owner); err != nil {
		return nil, Entry{}, err
	}

	at, err := unix.FcntlInt(folder.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, Entry{}, err
	}

	p.trail = &trail{owners: []uint32{owner.Uid}}

	f, err := p.openFrom(at, "."+b.clean(), unix.O_PATH, 0)
	if err != nil {
		return nil, Entry{}, err
	}

	e, err := b.describe(folder, f)
	if _, inside := e.Name(); err == nil && !inside {
		err = p.trail.admits(f, unix.R_OK)
	}
	if err != nil {
		f.Close()
		return nil, Entry{}, err
	}

	return f, e, nil
}

func (b below) describe(folder, f *os.File) (Entry, error) {
	root, noRoot := os.Readlink(pathOf(int(folder.Fd())))
	path, noPath := os.Readlink(pathOf(int(f.Fd())))
	info, err := f.Stat()
	if err = cmp.Or(noRoot, noPath, err); err != nil {
		return Entry{}, err
	}

	return b.entry(root, path, info.Mode())
}

// A trail records who has had a say in where a path leads, and the folders on its way.
type trail struct {
	owners  []uint32
	folders []unix.Stat_t
}

func (t *trail) search(at int) {
	var folder unix.Stat_t
	_ = unix.Fstatat(at, ".", &folder, 0) // the zero value admits only root
	t.folders = append(t.folders, folder)
}

// admits returns an error unless each owner could go the same way, and use the file at its end.
func (t *trail) admits(f *os.File, access uint32) error {
	var file unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &file); err != nil {
		return err
	}

	for _, user := range t.owners {
		ok := mayUse(user, &file, access)
		for i := range t.folders {
			ok = ok && mayUse(user, &t.folders[i], unix.X_OK)
		}

		if !ok {
			return fmt.Errorf("%w: a link leads where user %d, who owns it or its root, has no access",
				unix.EACCES, user)
		}
	}

	return nil
}

// mayUse reports whether a user has an access, whichever groups that user is in.
func mayUse(user uint32, file *unix.Stat_t, access uint32) bool {
	return user == 0 || user == file.Uid || file.Mode&(file.Mode>>3)&access != 0
}
