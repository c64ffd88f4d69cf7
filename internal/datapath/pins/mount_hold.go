package pins

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// holdPrefix is the name prefix of the symbolic links that Hold creates among the pins. Each keeps the file
// system mounted while its target exists.
const holdPrefix = "held_"

// Hold mounts the BPF file system for the pins, and keeps it mounted for as long as the given folder exists,
// even while nothing is pinned. Labs need this: in a container, commands inside a lab could not mount it
// again. The folder's name must not contain a dot.
func Hold(folder string) error {
	hold := func() error {
		for {
			if err := mountPins(); err != nil {
				return err
			}
			if held, err := linkHolder(folder); held || err != nil {
				return err
			}
		}
	}

	err := InInitialMounts(hold)
	if errors.Is(err, errMountsRefused) {
		return hold()
	}

	return err
}

// linkHolder creates a symbolic link to folder in the BPF file system, which keeps that mounted
// while the folder exists. It returns false if the file system was unmounted meanwhile.
func linkHolder(folder string) (bool, error) {
	unlock, err := lockMounts()
	if err != nil {
		return false, err
	}
	defer unlock()

	if !Mounted() {
		return false, nil
	}

	err = os.Symlink(folder, filepath.Join(Root(), holdPrefix+filepath.Base(folder)))
	if errors.Is(err, fs.ErrExist) {
		return true, nil
	}

	return true, err
}

// pinsHeld reports whether the BPF file system must stay mounted, because a folder that was passed
// to Hold still exists. It removes Hold's symbolic links to folders that are gone. The caller must
// have called lockMounts.
func pinsHeld() (held bool) {
	links, _ := filepath.Glob(filepath.Join(Root(), holdPrefix+"*"))
	for _, link := range links {
		if _, err := os.Stat(link); err == nil {
			held = true
		} else {
			_ = os.Remove(link) // it holds nothing either way
		}
	}

	return held
}
