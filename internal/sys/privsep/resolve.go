package privsep

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const maxLinks = 40 // as in the kernel

// ErrLink is wrapped by the error for a link that Policy.Open does not follow.
var ErrLink = errors.New("if it is right, run chown -h root on it")

// pathOf returns a path that leads to an open file, whatever happens to its name.
func pathOf(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

// inFolder calls f with a path to the folder that the parent can't redirect.
func (p Policy) inFolder(path string, f func(folder string) error) error {
	folder, err := p.Open(path, unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer folder.Close()
	return f(pathOf(int(folder.Fd())))
}

// Open opens any path, but follows no link that the parent's user owns. That user may be able to
// write in the folder of a log, and could point the log's name at /etc/passwd.
func (p Policy) Open(path string, flags int, mode os.FileMode) (*os.File, error) {
	return p.openFrom(unix.AT_FDCWD, path, flags, mode)
}

// openFrom is Open for a path that begins in the folder at, which it closes.
func (p Policy) openFrom(at int, path string, flags int, mode os.FileMode) (*os.File, error) {
	links := 0
	defer func() { unix.Close(at) }()

	flags |= unix.O_CLOEXEC | unix.O_NOCTTY
	for rest := steps(path); len(rest) > 0; {
		name := rest[0]
		rest = rest[1:]
		next, target, err := p.step(at, name)
		switch {
		case err == unix.ENOENT && len(rest) == 0 && flags&unix.O_CREAT != 0:
			return openAt(at, name, flags|unix.O_NOFOLLOW, mode)
		case err != nil:
			return nil, err
		case target == "":
			unix.Close(at)
			at = next
		case links == maxLinks:
			return nil, unix.ELOOP
		default:
			links++
			rest = append(steps(target), rest...)
		}
	}

	return openAt(unix.AT_FDCWD, pathOf(at), flags, mode)
}

func steps(path string) []string {
	names := strings.Split(path, "/")
	names[0] = cmp.Or(names[0], "/")
	return names
}

func openAt(at int, name string, flags int, mode os.FileMode) (*os.File, error) {
	fd, err := unix.Openat(at, name, flags, uint32(mode))
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// step returns a descriptor of a folder's entry, or its target if it is a link.
func (p Policy) step(at int, name string) (fd int, target string, err error) {
	const flags = unix.O_PATH | unix.O_CLOEXEC
	if p.trail != nil && name != "/" {
		p.trail.search(at)
	}

	if fd, err = unix.Openat(at, cmp.Or(name, "."), flags|unix.O_NOFOLLOW, 0); err != nil {
		return -1, "", err
	}

	var entry unix.Stat_t
	err = unix.Fstat(fd, &entry)
	if err == nil && entry.Mode&unix.S_IFMT != unix.S_IFLNK {
		return fd, "", nil
	}
	defer unix.Close(fd)

	var system unix.Statfs_t
	var folder unix.Stat_t
	const shared = unix.S_ISVTX | unix.S_IWOTH

	err = cmp.Or(err, unix.Fstatfs(fd, &system), unix.Fstatat(at, ".", &folder, 0))
	switch {
	case err != nil:
		return -1, "", err
	case p.trail != nil && system.Type == unix.PROC_SUPER_MAGIC: // it may lead into another mount namespace
		return -1, "", unix.EACCES
	case p.trail != nil:
		p.trail.owners = append(p.trail.owners, entry.Uid)
	case system.Type == unix.PROC_SUPER_MAGIC: // only the kernel can follow /dev/stdout to a pipe
		fd, err = unix.Openat(at, name, flags, 0)
		return fd, "", err
	case int(entry.Uid) == p.UID,
		folder.Mode&shared == shared && entry.Uid != 0 && entry.Uid != folder.Uid: // the rule of fs.protected_symlinks
		return -1, "", fmt.Errorf("the link %s belongs to user %d: %w", name, entry.Uid, ErrLink)
	}

	buffer := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(fd, "", buffer)
	return -1, string(buffer[:max(n, 0)]), err
}
