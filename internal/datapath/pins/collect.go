package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// folders returns the pin folders of one kind for all network namespaces, including deleted ones. It returns none if
// nothing is mounted.
func folders(kind Kind) ([]Folder, error) {
	entries, err := os.ReadDir(Root())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the pin folders: %w", err)
	}

	var all []Folder
	for _, entry := range entries {
		number, ofKind := strings.CutPrefix(entry.Name(), string(kind))
		cookie, err := strconv.ParseUint(number, 10, 64)
		if f := (Folder{kind, cookie}); ofKind && err == nil && RefuseShared(f.Path()) == nil {
			all = append(all, f)
		}
	}

	return all, nil
}

// CollectDead removes the folders of deleted network namespaces, unless they are locked. Commands that change something
// call it.
func CollectDead(kind Kind) error {
	own, err := Own(kind)
	if err != nil {
		return err
	}

	all, err := folders(kind)
	if err != nil {
		return err
	}

	var live map[uint64]bool
	for _, f := range all {
		if f == own || !f.unattached() {
			continue
		}

		// The interfaces alone may have been deleted, so look for the namespace itself. That takes
		// milliseconds, and is done only if there is a suspect.
		if live == nil {
			if live, err = liveNamespaces(); err != nil {
				return err
			}
		}

		if live[f.cookie] {
			continue
		}

		if err := f.removeIfIdle(); err != nil {
			return fmt.Errorf("collect the pins of a deleted network namespace: %w", err)
		}
	}

	return nil
}

// removeIfIdle removes the folder, unless another process holds its lock or has already removed it.
func (f Folder) removeIfIdle() error {
	unlock, err := LockFolder(f.Path(), 0)
	if errors.Is(err, ErrLocked) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unlock()

	return f.Remove()
}

// unattached reports whether nothing shows that the folder's network namespace still exists: the marker program of
// KeepWitness is gone, and no pinned link points to an existing interface. The kernel reports index 0 for a deleted
// interface. Anything unreadable counts as attached.
func (f Folder) unattached() bool {
	pins, err := f.Pins(LinkPrefix, HookPrefix)
	if err != nil || hasWitness(f.Path()) {
		return false
	}

	for _, pin := range pins {
		if index, _, err := LinkTarget(pin); err != nil || index != 0 {
			return false
		}
	}

	return true
}
