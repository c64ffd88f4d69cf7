// Package watch collects the names that change in the folders of a tree (inotify(7)). It reads inotify itself, because
// fsnotify does not report that a writer has closed a file.
package watch

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A Change says what happened to a name. Changes combine with |.
type Change uint8

// The kinds of Change. Touched alone means that only a path's mode, owner or time has changed.
const (
	Touched Change = 1 << iota
	Written        // read the file, whatever its stamp says
	Named          // created, deleted or renamed: look at all that is below it
)

// writeTime is how long we wait for a writer to close a file. After that, the file is reported as it is.
const writeTime = 5 * time.Second

// A Batch holds the events since the previous call of Take.
type Batch struct {
	Changes  map[string]Change // by path in the tree
	Overflow bool              // the kernel dropped events
	Canary   time.Time         // when the canary in this batch was sent; zero if there is none
}

// A Watcher watches the folders of one tree.
type Watcher struct {
	Ready chan struct{} // gets a value when there is something to Take

	fd          int
	file        *os.File
	root        string
	canary      string
	canaryWatch int

	mu      sync.Mutex // protects what follows
	folders map[int]string
	watches map[string]int
	writing map[string]time.Time // open files, and their first write
	batch   Batch
	sent    time.Time // of the canary that is on its way
}

// New returns a Watcher for the tree at root. It watches no folder until Add is called. New also
// creates the file canary, outside the tree, which SendCanary uses to put a marker into inotify's
// queue.
func New(root, canary string) (*Watcher, error) {
	if err := os.WriteFile(canary, nil, 0o600); err != nil {
		return nil, err
	}

	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("start inotify: %w: raise the sysctl fs.inotify.max_user_instances", err)
	}

	w := &Watcher{
		Ready:   make(chan struct{}, 1),
		fd:      fd,
		file:    os.NewFile(uintptr(fd), "inotify"),
		root:    root,
		canary:  canary,
		folders: map[int]string{},
		watches: map[string]int{},
		writing: map[string]time.Time{},
		batch:   Batch{Changes: map[string]Change{}},
	}

	if w.canaryWatch, err = w.watch(canary); err != nil {
		w.Close()
		return nil, err
	}

	go w.read()
	return w, nil
}

// Close ends all watches.
func (w *Watcher) Close() error { return w.file.Close() }

func (w *Watcher) watch(path string) (int, error) {
	wd, err := unix.InotifyAddWatch(w.fd, path, naming|unix.IN_ATTRIB|unix.IN_MODIFY|unix.IN_CLOSE_WRITE|unix.IN_MOVE_SELF|unix.IN_EXCL_UNLINK)
	if errors.Is(err, unix.ENOSPC) {
		err = errors.New("too many folders to watch: raise the sysctl fs.inotify.max_user_watches")
	}
	return wd, err
}

// Add watches the directory at path. folder is its path in the tree, under which its changes are reported. Call Add
// again after a folder is renamed.
func (w *Watcher) Add(folder, path string) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	wd, err := w.watch(path)
	if err != nil {
		return err
	}
	if w.watches[folder] != wd {
		w.remove(folder)
	}

	delete(w.watches, w.folders[wd])
	w.folders[wd] = folder
	w.watches[folder] = wd

	return nil
}

// Remove stops watching a folder that has left the tree.
func (w *Watcher) Remove(folder string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.remove(folder)
}

func (w *Watcher) remove(folder string) {
	if wd, ok := w.watches[folder]; ok {
		_, _ = unix.InotifyRmWatch(w.fd, uint32(wd)) // a deleted folder has lost its watch already
		delete(w.watches, folder)
		delete(w.folders, wd)
	}
}

// SendCanary touches the canary file, unless the previous touch is still pending. Its inotify event queues behind all
// earlier events, so a Batch with Canary set proves that the earlier events have been read.
func (w *Watcher) SendCanary() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if now := time.Now(); w.sent.IsZero() && os.Chtimes(w.canary, now, now) == nil {
		w.sent = now
	}
}

// Writing reports whether the watcher is waiting for a writer to close the file name. A later Batch will report the
// file.
func (w *Watcher) Writing(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	_, ok := w.writing[name]
	return ok
}

// Busy reports whether the watcher is waiting for a writer to close any file.
func (w *Watcher) Busy() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.writing) > 0
}

// Take returns the events since the previous call. Call it periodically even without a signal on Ready, so that files
// that stay open are reported.
func (w *Watcher) Take() Batch {
	w.mu.Lock()
	defer w.mu.Unlock()

	for name, since := range w.writing {
		if time.Since(since) > writeTime {
			w.report(name, Written)
		}
	}

	b := w.batch
	w.batch = Batch{Changes: map[string]Change{}}
	return b
}
