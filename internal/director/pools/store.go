package pools

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// A Store is the file that holds a director's state across restarts: check results, the services
// that it added to the data path, and overrides.
type Store struct {
	Path string // if empty, nothing is stored
	Boot string // the kernel's boot ID; of a file from another boot, only the overrides are used
	// Namespace is the network namespace's cookie. Of a file from another namespace, only the overrides are used.
	Namespace uint64
	// LegacyPaths are where earlier versions stored the state of this network namespace.
	LegacyPaths []string
	// LegacyGlob matches the legacy files of all network namespaces, including this namespace's files from
	// boots when it had another cookie.
	LegacyGlob string
	// Host means that this is the machine's initial network namespace, which has the lowest cookie.
	Host bool

	writeErr error // if set, writes fail with it, to protect a file that we could not read
}

// previousSuffix is appended to the path of the state file to name its previous copy.
const previousSuffix = ".before"

// read returns the stored state, or a zero state if there is none. served holds the names of the
// configured virtual servers, by which read recognizes a file that an earlier version wrote for
// this director under another path. The warnings are for the log. read fails only if it needs to
// move a file, such as an unreadable file, and can't.
func (s Store) read(served map[string]bool) (stored storedState, warnings []string, err error) {
	if s.Path == "" {
		return stored, nil, nil
	}

	for _, path := range s.candidatePaths() {
		stored, found, more, err := s.open(path)
		warnings = append(warnings, more...)
		if err != nil {
			return storedState{}, warnings, err
		}

		if !found {
			continue
		}

		// A legacy name contains a cookie, which may have belonged to another network namespace
		// before a reboot. Only the host's cookie is stable.
		matchesHost := s.Host && stored.countMatches(served) > 0
		if path == s.Path || stored.Boot == s.Boot || matchesHost {
			return s.dropStale(stored), warnings, nil
		}
	}

	path, more := s.findLegacy(served)
	warnings = append(warnings, more...)
	if path == "" {
		if len(warnings) > 0 {
			warnings = append(warnings, "starting without earlier overrides and check results, as on the first start")
		}
		return storedState{}, warnings, nil
	}

	// Move the file, so that no other director claims it.
	if err := os.Rename(path, s.Path); err != nil {
		return storedState{}, warnings, err
	}
	warnings = append(warnings, fmt.Sprintf("moved the state file %s to %s", path, s.Path))

	stored, _, more, err = s.open(s.Path)
	warnings = append(warnings, more...)

	return s.dropStale(stored), warnings, err
}

// dropStale returns the stored state unchanged, unless it comes from another boot or network
// namespace. Then it keeps only the overrides, and the JSON fields that a later version added.
func (s Store) dropStale(stored storedState) storedState {
	otherNamespace := stored.Namespace != 0 && s.Namespace != 0 && stored.Namespace != s.Namespace
	if stored.Boot != s.Boot || otherNamespace {
		return storedState{
			Version:   stateVersion,
			Boot:      s.Boot,
			Namespace: s.Namespace,
			Overrides: stored.Overrides,
			Cleared:   stored.Cleared,
			unknown:   stored.unknown,
		}
	}

	return stored
}

// open reads a state file, and falls back to the previous copy if it is missing or damaged. An unreadable file is moved
// aside, so that it is never overwritten.
func (s Store) open(path string) (stored storedState, found bool, warnings []string, err error) {
	stored, err = readStateFile(path)
	if err == nil {
		return stored, true, nil, nil
	}

	if errors.Is(err, fs.ErrNotExist) {
		stored, err = readStateFile(path + previousSuffix)
		if err == nil {
			return stored, true, []string{path + " is missing: using the previous state file"}, nil
		}
		return storedState{}, false, nil, nil
	}

	aside, moveErr := moveAside(path)
	if moveErr != nil {
		return storedState{}, false, nil, fmt.Errorf("the state file %s can't be read (%w) or moved away: %w",
			path, err, moveErr)
	}

	prefix := fmt.Sprintf("the state file %s can't be read (%v) and was moved to %s; ", path, err, aside)

	var newer *newerVersionError
	if errors.As(err, &newer) && newer.readable {
		return stored, true, []string{prefix + "its overrides stay in force"}, nil
	}

	stored, err = readStateFile(path + previousSuffix)
	if err == nil {
		return stored, true, []string{prefix + "using the previous one"}, nil
	}

	return storedState{}, false, []string{prefix + "there is no previous one"}, nil
}

// A newerVersionError means that the state file has a later format version than this program supports.
type newerVersionError struct {
	version  int
	readable bool // its overrides could still be read
}

func (e *newerVersionError) Error() string {
	return fmt.Sprintf("it has version %d, this program supports up to %d", e.version, stateVersion)
}

// readStateFile decodes a state file. Of a file in a later format, it returns the overrides and a *newerVersionError.
func readStateFile(path string) (stored storedState, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return stored, err
	}

	var head struct{ Version int }
	if err := json.Unmarshal(text, &head); err != nil {
		return stored, fmt.Errorf("damaged: %w", err)
	}

	if head.Version > stateVersion {
		var overrides struct{ Overrides, Cleared []storedOverride }
		err := json.Unmarshal(text, &overrides)
		stored = storedState{Version: stateVersion, Overrides: overrides.Overrides, Cleared: overrides.Cleared}
		return stored, &newerVersionError{version: head.Version, readable: err == nil}
	}

	if head.Version < stateVersion {
		return stored, errors.New("damaged: it has no version")
	}

	if err := json.Unmarshal(text, &stored); err != nil {
		return storedState{}, fmt.Errorf("damaged: %w", err)
	}

	return stored, nil
}

// moveAside renames a file to the first unused name PATH.aside-N, and returns that name.
func moveAside(path string) (aside string, err error) {
	// Unlike a rename, a link never replaces an existing file.
	for n := 1; ; n++ {
		aside = fmt.Sprintf("%s.aside-%d", path, n)
		err = os.Link(path, aside)
		if !errors.Is(err, fs.ErrExist) {
			break
		}
	}

	if err != nil {
		// The file system may not support hard links.
		return aside, os.Rename(path, aside)
	}

	return aside, os.Remove(path)
}

// write replaces the state file atomically, and keeps the previous copy. After a full disk or a
// power cut, either the new or the old file is intact, and so is the previous copy. It doesn't use
// atomicfile, because the previous copy may be replaced only between the flush and the rename.
func (s Store) write(text []byte) error {
	if s.Path == "" || s.writeErr != nil {
		return s.writeErr
	}

	fresh := s.Path + ".new"
	if err := writeSynced(fresh, text); err != nil {
		return err
	}

	previous := s.Path + previousSuffix
	if err := os.Remove(previous); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	// A link leaves the state file in place until the new file replaces it.
	if err := os.Link(s.Path, previous); err != nil && !errors.Is(err, fs.ErrNotExist) {
		// The file system may not support hard links.
		_ = os.Rename(s.Path, previous)
	}

	if err := os.Rename(fresh, s.Path); err != nil {
		return err
	}

	return syncDir(filepath.Dir(s.Path))
}

// writeSynced writes a file and flushes it to the disk. It removes a file that it could not complete.
func writeSynced(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(text)
	if err == nil {
		err = f.Sync()
	}

	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}

	return nil
}

// syncDir flushes a directory, so that renames in it survive a power cut.
func syncDir(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
