package privsep

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// firstExtra is the descriptor that a child gets for the first of exec.Cmd.ExtraFiles.
const firstExtra = 3

// errNotInherited refuses a path that would lead to one of the helper's own files.
var errNotInherited = errors.New("the descriptor is not inherited (an upgrade takes the lowest ones for its sockets)")

// isInherited reports whether this process was started with a descriptor. Go marks all its own as close-on-exec.
func isInherited(fd int) bool {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	return err == nil && flags&unix.FD_CLOEXEC == 0
}

// copyInherited returns copies of the inherited descriptors from firstExtra up to the first gap. As a child's first
// ExtraFiles, they keep their numbers, and its channel goes into the gap. The higher ones pass by themselves.
func copyInherited() (copies []*os.File, _ error) {
	for fd := firstExtra; isInherited(fd); fd++ {
		copied, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
		if err != nil {
			closeAll(copies)
			return nil, err
		}

		copies = append(copies, os.NewFile(uintptr(copied), "inherited"))
	}

	return copies, nil
}

// descriptorOf returns the descriptor that a path such as /dev/fd/3 names.
func descriptorOf(path string) (fd int, ok bool) {
	path = filepath.Clean(path)
	if path == "/dev/stdin" {
		return unix.Stdin, true
	}

	for _, folder := range []string{"/dev/fd/", "/proc/self/fd/"} {
		if number, found := strings.CutPrefix(path, folder); found {
			fd, err := strconv.Atoi(number)
			return fd, err == nil
		}
	}

	return 0, false
}
