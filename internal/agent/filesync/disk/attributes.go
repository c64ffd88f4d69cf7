package disk

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"golang.org/x/sys/unix"
)

// carried reports whether an extended attribute is synced. The others grant privileges
// (security.capability) or belong to one machine (trusted.*).
func carried(name string) bool {
	return strings.HasPrefix(name, "user.") || strings.HasPrefix(name, "system.posix_acl_") || name == selinuxLabel
}

const selinuxLabel = "security.selinux"

func xattrs(path string) (url.Values, error) {
	buffer := blocks.Get().(*[blockSize]byte) // as large as the kernel's limit for a list or a value
	defer blocks.Put(buffer)

	n, err := unix.Listxattr(path, nil)
	if n > 0 {
		n, err = unix.Listxattr(path, buffer[:])
	}
	if n == 0 || errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	all := url.Values{}
	for name := range strings.SplitSeq(string(buffer[:n]), "\x00") {
		if !carried(name) {
			continue
		}

		if n, err := unix.Getxattr(path, name, buffer[:]); err == nil {
			all.Set(name, string(buffer[:n]))
		} else if !errors.Is(err, unix.ENODATA) {
			return nil, err
		}
	}

	return all, nil
}

func readXattrs(path string) (Text, error) {
	all, err := xattrs(path)
	return Text(all.Encode()), err
}

func writeXattrs(path string, encoded Text) error {
	want, err := url.ParseQuery(string(encoded))
	if err != nil {
		return err
	}

	have, err := xattrs(path)
	if err != nil {
		return err
	}

	for name := range have {
		if !want.Has(name) && name != selinuxLabel { // a label can't be removed
			if err := unix.Removexattr(path, name); err != nil {
				return err
			}
		}
	}

	for name := range want {
		if carried(name) && (!have.Has(name) || have.Get(name) != want.Get(name)) {
			if err := unix.Setxattr(path, name, []byte(want.Get(name)), 0); err != nil {
				return fmt.Errorf("set the attribute %s: %v", Text(name), err)
			}
		}
	}

	return nil
}

// setAttributes gives the file at path the owner, mode, extended attributes and time of e.
func setAttributes(path string, e Entry) error {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return setOpen(fd, e)
}

func setOpen(fd int, e Entry) error {
	var s unix.Stat_t
	if err := unix.Fstat(fd, &s); err != nil {
		return err
	}

	if kinds[s.Mode&unix.S_IFMT] != e.Kind {
		return errors.New("another program replaced it")
	}

	if s.Uid != e.UID || s.Gid != e.GID {
		if err := unix.Fchownat(fd, "", int(e.UID), int(e.GID), unix.AT_EMPTY_PATH); err != nil {
			return err
		}
	}

	if e.Kind != Symlink {
		if err := errors.Join(writeXattrs(pinned(fd), e.Xattrs), unix.Chmod(pinned(fd), e.Mode)); err != nil {
			return err
		}
	}

	return setTime(fd, e.Mtime)
}

// setTime sets the access time too: inotify reports a change of mtime alone as a write.
func setTime(fd int, mtime int64) error {
	return unix.UtimesNanoAt(fd, "", []unix.Timespec{{Nsec: unix.UTIME_NOW}, unix.NsecToTimespec(mtime)}, unix.AT_EMPTY_PATH)
}

// SetAttributes gives a name the owner, mode, extended attributes and time of e.
func (r *Root) SetAttributes(name string, e Entry) error {
	return r.in(name, func(folder, base string) error { return setAttributes(folder+base, e) })
}

// SetTime sets the time of a folder, which changes whenever a name in it does.
func (r *Root) SetTime(folder string, mtime int64) error {
	fd, err := r.open(folder, unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return setTime(fd, mtime)
}
