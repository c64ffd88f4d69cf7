// Package pins keeps BPF programs running after their process ends: it mounts the BPF file system, locks the
// folder of a network namespace, attaches programs, and removes what deleted namespaces left.
package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// A Kind says whose BPF objects a pin folder holds: a director's or a real server's. It is the prefix of the folder's
// name.
type Kind string

// The kinds of folders.
const (
	Director   Kind = ""
	RealServer Kind = "realserver_"
)

// A Folder is the directory of pinned BPF objects of one Kind in one network namespace: <run
// folder>/bpf/<kind><cookie>. Names in it have no dots, because the BPF file system rejects them. Call its
// methods inside InInitialMounts.
type Folder struct {
	kind   Kind
	cookie uint64 // of the network namespace
}

// Own returns the folder of the calling thread's network namespace. It may not exist.
func Own(kind Kind) (Folder, error) {
	cookie, err := namespace.Cookie()
	return Folder{kind, cookie}, err
}

func (f Folder) name() string { return string(f.kind) + strconv.FormatUint(f.cookie, 10) }

// Namespace returns the cookie of the folder's network namespace.
func (f Folder) Namespace() uint64 { return f.cookie }

// Path returns the folder's path.
func (f Folder) Path() string { return filepath.Join(Root(), f.name()) }

// StatePath returns the path of the JSON file for state that a BPF file system can't hold. The file is removed with the
// folder.
func (f Folder) StatePath() string { return filepath.Join(StateFolder(), f.name()+".json") }

// RosterPath returns the path of the JSON file that names the interfaces which should have a hook. The file is removed
// with the folder.
func (f Folder) RosterPath() string { return filepath.Join(StateFolder(), f.name()+".interfaces") }

// CardsPath returns the path of the JSON file with notes about network cards. The file is removed with the folder.
func (f Folder) CardsPath() string { return filepath.Join(StateFolder(), f.name()+".cards") }

// Pin returns the path of the pinned map, program or link with the given name.
func (f Folder) Pin(name string) string { return filepath.Join(f.Path(), name) }

// create makes the folder if it is not there. The BPF file system must be mounted.
func (f Folder) create() error {
	if err := os.Mkdir(f.Path(), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("make the pin folder: %w", err)
	}
	return nil
}

// Lock takes the lock that allows one process at a time to change this namespace's data path. It returns fs.ErrNotExist
// if the folder does not exist, or if the previous holder removed it.
func (f Folder) Lock() (unlock func(), err error) { return LockFolder(f.Path(), LockWait) }

// createLocked makes the folder if needed and locks it.
func (f Folder) createLocked() (unlock func(), err error) {
	for range 10 { // an unload may remove the folder between our two steps
		if err := f.create(); err != nil {
			return nil, err
		}

		unlock, err = f.Lock()
		if !errors.Is(err, fs.ErrNotExist) {
			return unlock, err
		}
	}

	return nil, err
}

// Remove detaches the programs, and deletes the folder with all its pins and its state files. The caller must hold the
// lock.
func (f Folder) Remove() error {
	if err := f.Detach(); err != nil {
		return err
	}

	if err := os.RemoveAll(f.Path()); err != nil {
		return fmt.Errorf("unpin the data path: %w", err)
	}

	for _, path := range []string{f.StatePath(), f.RosterPath(), f.CardsPath()} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the saved settings: %w", err)
		}
	}

	return forgetWitness(f.Path())
}

// Clear unpins everything and leaves the empty folder. The caller must hold the lock.
func (f Folder) Clear() error {
	entries, err := os.ReadDir(f.Path())
	if err != nil {
		return fmt.Errorf("list the pins: %w", err)
	}

	for _, entry := range entries {
		if err := os.Remove(f.Pin(entry.Name())); err != nil {
			return fmt.Errorf("unpin %s: %w", entry.Name(), err)
		}
	}

	return nil
}
