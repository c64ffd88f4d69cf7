package watch

import (
	"encoding/binary"
	"path"
	"time"

	"golang.org/x/sys/unix"
)

const naming = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVED_FROM | unix.IN_MOVED_TO

// read empties the kernel's queue until the watcher is closed.
func (w *Watcher) read() {
	buffer := make([]byte, 256<<10)
	for {
		n, err := w.file.Read(buffer)
		if err != nil {
			return
		}

		w.mu.Lock()
		for rest := buffer[:n]; len(rest) > 0; { // struct inotify_event: wd, mask, cookie, len, name
			field := func(i int) uint32 { return binary.NativeEndian.Uint32(rest[4*i:]) }
			end := unix.SizeofInotifyEvent + field(3)
			w.note(int(int32(field(0))), field(1), unix.ByteSliceToString(rest[unix.SizeofInotifyEvent:end]))
			rest = rest[end:]
		}
		w.mu.Unlock()

		select {
		case w.Ready <- struct{}{}:
		default:
		}

		time.Sleep(time.Millisecond) // in a flood, one read takes many events
	}
}

func (w *Watcher) note(wd int, mask uint32, base string) {
	folder, watched := w.folders[wd]
	name := path.Join(folder, base)
	switch {
	case mask&unix.IN_Q_OVERFLOW != 0:
		w.batch.Overflow = true
		w.sent = time.Time{}
		clear(w.writing)
	case wd == w.canaryWatch:
		w.batch.Canary = w.sent
		w.sent = time.Time{}
	case !watched:
	case mask&(unix.IN_IGNORED|unix.IN_MOVE_SELF) != 0:
		w.report(folder, Named)
	case mask&unix.IN_CLOSE_WRITE != 0:
		w.report(name, Written)
	case mask&(unix.IN_MODIFY|unix.IN_ISDIR) == unix.IN_MODIFY, mask&unix.IN_CREATE != 0 && w.isEmptyFile(name):
		if _, ok := w.writing[name]; !ok {
			w.writing[name] = time.Now()
		}
	case mask&naming != 0:
		w.report(name, Named)
	default:
		w.batch.Changes[name] |= Touched
	}

	if watched && mask&naming != 0 {
		w.batch.Changes[folder] |= Touched
	}
}

func (w *Watcher) report(name string, c Change) {
	delete(w.writing, name)
	w.batch.Changes[name] |= c
}

// isEmptyFile reports whether name is an empty regular file with one link. That distinguishes a file that a writer has
// just created from a new link, for which no close event will come.
func (w *Watcher) isEmptyFile(name string) bool {
	var s unix.Stat_t
	return unix.Lstat(path.Join(w.root, name), &s) == nil &&
		s.Mode&unix.S_IFMT == unix.S_IFREG &&
		s.Size == 0 &&
		s.Nlink == 1
}
