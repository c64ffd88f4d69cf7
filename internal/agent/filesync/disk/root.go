package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// A Root is an open tree. Close it soon: it keeps its file system from being unmounted.
type Root struct {
	fd    int
	Inode Inode
}

// Open opens a tree. The path itself may go through symbolic links.
func Open(folder string) (*Root, error) {
	fd, err := unix.Open(folder, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: folder, Err: err}
	}

	var s unix.Stat_t
	if err := unix.Fstat(fd, &s); err != nil {
		unix.Close(fd)
		return nil, err
	}

	return &Root{fd, stampOf(&s).Inode}, nil
}

// Close closes the tree.
func (r *Root) Close() error { return unix.Close(r.fd) }

// ID returns the inode number and birth time of the tree's folder, which identify it across restarts. A device number
// may change, and an inode number alone is soon reused.
func (r *Root) ID() string {
	var s unix.Statx_t
	if unix.Statx(r.fd, "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &s) != nil || s.Mask&unix.STATX_BTIME == 0 {
		s.Btime = unix.StatxTimestamp{}
	}
	return fmt.Sprintf("%d %d.%09d", r.Inode.Number, s.Btime.Sec, s.Btime.Nsec)
}

// Sync writes the file system's cache to the disk.
func (r *Root) Sync() error { return unix.Syncfs(r.fd) }

// open opens name below the root, and refuses every symbolic link on the way. os.Root would follow links that stay
// inside.
func (r *Root) open(name string, flags uint64) (int, error) {
	for {
		fd, err := unix.Openat2(r.fd, name, &unix.OpenHow{
			Flags:   flags | unix.O_CLOEXEC | unix.O_NOFOLLOW,
			Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS,
		})
		if err == unix.ENOSYS || err == unix.EPERM { // older seccomp filters answer EPERM to calls that they don't know
			fd, err = walk(r.fd, name, int(flags))
		}
		if err != unix.EINTR {
			return fd, err
		}
	}
}

// pinned returns the /proc/self/fd path of fd. It leads to the open file even after a rename.
func pinned(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

// in opens the parent folder of name. It calls do with that folder's /proc/self/fd path, which ends with a slash, and
// with name's last element.
func (r *Root) in(name string, do func(folder, base string) error) error {
	fd, err := r.open(path.Dir(name), unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return bare(do(pinned(fd)+"/", path.Base(name)))
}

// bare reduces err to its errno, if it has one. The /proc/self/fd path in the message would mean nothing to the reader.
func bare(err error) error {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	return err
}

// isGone reports whether an error means that the name, or a folder on its way, is not there.
func isGone(err error) bool {
	return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
}

// List returns the names in a folder, or nil if the folder is gone. Before reading, it calls opened with a path to the
// folder, so that the caller can add a watch and miss no change.
func (r *Root) List(folder string, opened func(path string)) ([]string, error) {
	fd, err := r.open(folder, unix.O_RDONLY|unix.O_DIRECTORY)
	if isGone(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	f := os.NewFile(uintptr(fd), folder)
	defer f.Close()

	opened(pinned(fd))

	names, err := f.Readdirnames(0)
	if err != nil && !isGone(err) {
		return nil, bare(err)
	}

	if i := slices.Index(names, spareName); i >= 0 { // left by a crash
		_ = os.Remove(pinned(fd) + "/" + spareName)
		names = slices.Delete(names, i, i+1)
	}

	return names, nil
}
