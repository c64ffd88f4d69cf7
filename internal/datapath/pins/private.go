package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// StateFolder returns the private folder for state that a BPF file system can't hold.
func StateFolder() string { return filepath.Join(RunFolder(), "state") }

// restrictPins sets the pin root to mode 0700. On a BPF file system mounted without that mode, any user could create
// folders under the names that we need, and lock them.
func restrictPins() error {
	if !Mounted() {
		return nil
	}

	info, err := os.Stat(Root())
	if err != nil {
		return fmt.Errorf("look at the pins: %w", err)
	}
	if info.Mode().Perm()&0o077 == 0 || os.Geteuid() != ownerOf(info) {
		return nil
	}

	if err := os.Chmod(Root(), 0o700); err != nil {
		return fmt.Errorf("keep other users out of the pins: %w", err)
	}

	return nil
}

// RefuseShared returns an error if path is not a folder, belongs to another user, or is writable by other users. A
// missing path is fine.
func RefuseShared(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("look at %s: %w", path, err)
	}

	owner := ownerOf(info)
	why := ""
	switch {
	case !info.IsDir():
		why = "is not a folder"
	case owner != 0 && owner != os.Geteuid():
		why = fmt.Sprintf("belongs to user %d", owner)
	case info.Mode().Perm()&0o022 != 0:
		why = "can be written by other users"
	default:
		return nil
	}

	return fmt.Errorf("%s %s, so Drover does not use it: remove it, and run the command again", path, why)
}

func ownerOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// mountTime is an upper bound for how long mounting takes.
const mountTime = time.Second

// lockMounts serializes mounting and unmounting the pins. Two concurrent mounts would stack, and one would hide the
// other's pins.
func lockMounts() (unlock func(), err error) {
	ours, err := lockState()
	if err != nil {
		return nil, err
	}

	// Earlier versions lock the run folder instead. Any user can lock that, so ignore a holder that keeps it longer
	// than a mount takes.
	theirs, err := lockAnyFolder(RunFolder(), mountTime)
	if errors.Is(err, ErrLocked) {
		return ours, nil
	}
	if err != nil {
		ours()
		return nil, err
	}

	return func() {
		theirs()
		ours()
	}, nil
}

// lockState locks the state folder, and makes it if needed.
func lockState() (unlock func(), err error) {
	for range 10 { // an unmount may remove the folder between our two steps
		if err := os.MkdirAll(RunFolder(), 0o755); err != nil {
			return nil, fmt.Errorf("make the run folder: %w", err)
		}

		err := os.Mkdir(StateFolder(), 0o700)
		if err != nil && !errors.Is(err, fs.ErrExist) && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("make the state folder: %w", err)
		}

		unlock, err = LockFolder(StateFolder(), LockWait)
		if !errors.Is(err, fs.ErrNotExist) {
			return unlock, err
		}
	}

	return nil, fmt.Errorf("make the state folder: %w", fs.ErrNotExist)
}
