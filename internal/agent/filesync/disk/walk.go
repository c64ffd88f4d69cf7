package disk

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// walk opens name below the folder root where there is no openat2, as before Linux 5.6. It opens
// one element at a time, each relative to the last and with O_NOFOLLOW, so the kernel follows no
// link, even one that appears meanwhile. It returns the errors of openat2, except that it refuses
// every "..".
func walk(root int, name string, flags int) (int, error) {
	elements := strings.Split(name, "/")
	switch {
	case name == "":
		return -1, unix.ENOENT
	case len(name) >= unix.PathMax:
		return -1, unix.ENAMETOOLONG
	case elements[0] == "" || slices.Contains(elements, ".."):
		return -1, unix.EXDEV
	}

	folder := root
	for i, element := range elements {
		if element == "" { // of "a//b" or "a/"
			element = "."
		}

		var fd int
		var err error
		if i < len(elements)-1 {
			fd, err = openFolder(folder, element)
		} else {
			fd, err = unix.Openat(folder, element, flags|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0)
		}

		if folder != root {
			unix.Close(folder)
		}
		if err != nil {
			return -1, err
		}

		folder = fd
	}

	return folder, nil
}

// openFolder opens a folder on the way to a name. It returns ELOOP for a symbolic link.
func openFolder(parent int, name string) (int, error) {
	fd, err := unix.Openat(parent, name, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0)
	var s unix.Stat_t
	if err == unix.ENOTDIR &&
		unix.Fstatat(parent, name, &s, unix.AT_SYMLINK_NOFOLLOW) == nil &&
		s.Mode&unix.S_IFMT == unix.S_IFLNK {
		err = unix.ELOOP
	}

	return fd, err
}
