package disk

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Pin lets another program read files of a tree safely, although a peer may turn their folders into symbolic links. It
// opens the files, and calls use with a temporary folder in which their names link to the open files. It leaves out
// the names that it can't open as regular files.
func Pin(tree string, names []string, use func(links string)) error {
	r, err := Open(tree)
	if err != nil {
		return err
	}
	defer r.Close()

	pid, err := os.Readlink("/proc/self")
	if err != nil {
		return err
	}

	links, err := os.MkdirTemp("/dev/shm", "drover") // a server with a full disk must still send
	if err != nil {
		if links, err = os.MkdirTemp("", "drover"); err != nil {
			return err
		}
	}
	defer func() { _ = os.RemoveAll(links) }()

	for _, name := range names {
		fd, err := r.open(name, unix.O_PATH)
		if err != nil {
			continue
		}
		defer unix.Close(fd)

		var s unix.Stat_t
		link := filepath.Join(links, name)
		if unix.Fstat(fd, &s) == nil &&
			kinds[s.Mode&unix.S_IFMT] == File &&
			os.MkdirAll(filepath.Dir(link), 0o700) == nil {
			_ = os.Symlink(fmt.Sprintf("/proc/%s/fd/%d", pid, fd), link) // the receiver reports a missing file
		}
	}

	use(links)
	return nil
}
