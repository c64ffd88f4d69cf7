package trackfile

import (
	"context"
	"encoding/binary"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Watch calls changed with one of the paths each time that file is closed after writing, replaced or
// removed, until ctx ends. It misses changes in a folder that is created later, and events that
// inotify(7) drops, so the caller must also poll.
func Watch(ctx context.Context, paths []string, changed func(path string)) error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return os.NewSyscallError("inotify_init1", err)
	}

	watched := addWatches(fd, paths)
	events := os.NewFile(uintptr(fd), "inotify")
	defer events.Close()
	defer context.AfterFunc(ctx, func() { events.Close() })()

	buffer := make([]byte, 4096)
	for {
		n, err := events.Read(buffer)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}

		for rest := buffer[:n]; len(rest) >= unix.SizeofInotifyEvent; { // wd, mask, cookie, len, name
			end := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(rest[12:]))
			at := entry{int(binary.NativeEndian.Uint32(rest)), unix.ByteSliceToString(rest[unix.SizeofInotifyEvent:end])}
			for _, path := range watched[at] {
				changed(path)
			}
			rest = rest[end:]
		}
	}
}

// An entry is a name in a watched folder.
type entry struct {
	folder int // its watch descriptor
	name   string
}

func addWatches(fd int, paths []string) map[entry][]string {
	watched := map[entry][]string{}
	for _, path := range paths {
		target, err := filepath.EvalSymlinks(path)
		if err != nil {
			target = path // it may come later
		}

		if wd, err := unix.InotifyAddWatch(fd, filepath.Dir(target), unix.IN_CLOSE_WRITE|unix.IN_DELETE|unix.IN_MOVE); err == nil {
			at := entry{wd, filepath.Base(target)}
			watched[at] = append(watched[at], path)
		}
	}

	return watched
}
