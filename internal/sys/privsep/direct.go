package privsep

import (
	"errors"
	"io/fs"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrIndirect means that a name needs more care: it has a link, is not clean, or only the helper may use it.
var ErrIndirect = errors.New("the name is not direct")

// isDirect reports whether a root and a name can be joined as they are.
func isDirect(root, name string) bool {
	return len(root) > 1 &&
		len(name) > 1 &&
		root[0] == '/' &&
		name[0] == '/' &&
		path.Clean(root) == root &&
		path.Clean(name) == name
}

// directError keeps the one error that a link can't have caused.
func directError(err error) error {
	if errors.Is(err, unix.ENOENT) {
		return err
	}
	return ErrIndirect
}

// OpenDirect opens a name below a root for reading, with one system call for each of its parts. The
// root may have links, and the name must not. openat2 would do that at once, but systemd's
// RestrictSUIDSGID forbids it.
func OpenDirect(root, name string) (fd int, err error) {
	if !isDirect(root, name) {
		return -1, ErrIndirect
	}

	whole := root + name
	folder := unix.AT_FDCWD
	for start, end := 0, len(root)+1; ; start, end = end+1, end+1 {
		flags := unix.O_PATH | unix.O_DIRECTORY
		if n := strings.IndexByte(whole[end:], '/'); n >= 0 {
			end += n
		} else {
			end = len(whole)
			flags = readFlags
		}

		fd, err = unix.Openat(folder, whole[start:end], flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if folder != unix.AT_FDCWD {
			unix.Close(folder)
		}

		folder = fd
		if err != nil {
			return -1, directError(err)
		} else if end == len(whole) {
			return fd, nil
		}
	}
}

// findDirect is find for a name without links. It leaves links in the root's own path unresolved.
func (b below) findDirect() (Entry, error) {
	if !isDirect(b.Root, b.Name) {
		return Entry{}, ErrIndirect
	}

	whole := b.Root + b.Name
	var stat unix.Stat_t
	for end := len(b.Root) + 1; end <= len(whole); end++ {
		if end < len(whole) && whole[end] != '/' {
			continue
		}
		if err := unix.Lstat(whole[:end], &stat); err != nil || stat.Mode&unix.S_IFMT == unix.S_IFLNK {
			return Entry{}, directError(err)
		}
	}

	kind := stat.Mode & unix.S_IFMT
	return Entry{b.Root, whole, kind == unix.S_IFREG, kind == unix.S_IFDIR, fs.FileMode(stat.Mode)&0o111 != 0}, nil
}
