package pins

import (
	"fmt"
	"io/fs"
	"os"
)

// With locks the pin folder of the caller's network namespace, and passes its path to the function
// do, which runs in the initial mount namespace. It removes the folder afterwards if it is empty. A
// missing folder is created if create is true; otherwise the error is fs.ErrNotExist.
func With(kind Kind, create bool, do func(path string) error) error {
	if err := CheckPrivileges(); err != nil {
		return err
	}

	return InInitialMounts(func() error {
		f, err := Own(kind)
		if err != nil {
			return err
		}

		lock := f.Lock
		if create {
			lock = f.Prepare
		} else if !Mounted() {
			return fmt.Errorf("lock %s: %w", f.Path(), fs.ErrNotExist)
		}

		unlock, err := lock()
		if err != nil {
			return err
		}
		defer unlock()

		err = do(f.Path())
		_ = os.Remove(f.Path()) // unless something is pinned
		return err
	})
}

// Prepare creates and locks the folder. It first mounts the BPF file system, and removes the folders of deleted network
// namespaces.
func (f Folder) Prepare() (unlock func(), err error) {
	if err := mountPins(); err != nil {
		return nil, err
	}

	if err := CollectDead(f.kind); err != nil {
		return nil, err
	}

	return f.createLocked()
}

// ReadyPin is the last pin that a load of the director's data path creates, so it marks the load as complete.
const ReadyPin = "program_" + DirectorProgram

// Ready reports whether the folder holds a director's data path whose load has finished.
func (f Folder) Ready() bool {
	_, err := os.Stat(f.Pin(ReadyPin))
	return err == nil
}

// HasDirector reports whether the caller's network namespace has a director's data path, of any version.
func HasDirector() (has bool) {
	err := InInitialMounts(func() error {
		f, err := Own(Director)
		has = err == nil && RefuseShared(f.Path()) == nil && f.Ready()
		return err
	})
	return err == nil && has
}
