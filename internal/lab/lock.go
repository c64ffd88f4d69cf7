package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// lock takes this lab's file lock, so that one process at a time changes the lab. It does not block other labs. The
// error wraps ErrNotUp if the lab's folder is gone.
func (l *Lab) lock() (unlock func(), err error) {
	path := filepath.Join(l.folder, "lock")
	for {
		var file *os.File
		err := withStateLock(func() (err error) { // so that the file does not appear while the folder is being removed
			file, err = os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
			return err
		})
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("lab %q is %w", l.Config.Name, ErrNotUp)
		}
		if err != nil {
			return nil, fmt.Errorf("lock lab %q: %w", l.Config.Name, err)
		}

		if err := unix.Flock(int(file.Fd()), unix.LOCK_EX); err != nil {
			file.Close()
			return nil, fmt.Errorf("lock lab %q: %w", l.Config.Name, err)
		}

		if isAt(file, path) {
			return func() { file.Close() }, nil
		}

		file.Close() // the last holder took the lab down
	}
}

// withStateLock calls f while it holds the file lock that all labs share (see lockState).
func withStateLock(f func() error) error {
	unlock, err := lockState()
	if err != nil {
		return err
	}
	defer unlock()
	return f()
}

// lockState locks stateRoot, the folder that holds the state of all labs, and creates it if needed.
// Hold the lock briefly, because it blocks other labs. unlock removes the folder if no lab is left.
func lockState() (unlock func(), err error) {
	for {
		if err := os.MkdirAll(stateRoot, 0o755); err != nil {
			return nil, fmt.Errorf("make state folder: %w", err)
		}

		_ = os.Chmod(stateRoot, 0o711) // any user who can read the folder could lock it; it may be gone already

		folder, err := os.Open(stateRoot)
		if errors.Is(err, fs.ErrNotExist) { // its last owner has just removed it
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("lock state folder: %w", err)
		}

		if err := unix.Flock(int(folder.Fd()), unix.LOCK_EX); err != nil {
			folder.Close()
			return nil, fmt.Errorf("lock state folder: %w", err)
		}

		if !isAt(folder, stateRoot) { // the lock is on a folder that is gone
			folder.Close()
			continue
		}

		return func() {
			// Both calls fail while the folder is not empty, as intended.
			_ = os.Remove(stateRoot)
			_ = os.Remove(filepath.Dir(stateRoot))
			folder.Close()
		}, nil
	}
}

func isAt(file *os.File, path string) bool {
	opened, err := file.Stat()
	if err != nil {
		return false
	}
	now, err := os.Stat(path)
	return err == nil && os.SameFile(opened, now)
}
