package director

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// RunFile returns the path of a runtime file of this network namespace's director: ".sock" for its
// socket, ".json" for its state.
func RunFile(extension string) (string, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return "", err
	}
	return filepath.Join(pins.RunFolder(), "director_"+strconv.FormatUint(cookie, 10)+extension), nil
}

// stateFile returns the store for the director's state. The argument is systemd's STATE_DIRECTORY.
// If that is set, the file goes there and survives a reboot. The file is then named after the
// network namespace, if that has a stable name; the store also knows the paths of earlier versions,
// which always used the namespace's cookie.
func stateFile(folders string) (pools.Store, error) {
	here, err := RunFile(".json")
	if err != nil {
		return pools.Store{}, err
	}

	cookie, err := namespace.Cookie()
	if err != nil {
		return pools.Store{}, err
	}

	s := pools.Store{Path: here, Boot: sysctl.BootID(), Namespace: cookie}
	folder, _, _ := strings.Cut(folders, ":") // systemd may list several
	if folder == "" {
		return s, nil
	}

	s.Path = filepath.Join(folder, filepath.Base(here))
	s.LegacyPaths = []string{here}
	if name := namespace.Name(); name != "" {
		s.LegacyPaths = append(s.LegacyPaths, s.Path)
		s.Path = filepath.Join(folder, "director_"+name+".json")
		s.Host = name == namespace.Host
		s.LegacyGlob = filepath.Join(folder, "director_[0-9]*.json")
	}

	return s, nil
}

// The suffixes of the folders beside the state file.
const (
	changesSuffix = ".changes" // versions of the configuration, and the audit trail
	pastSuffix    = ".past"    // the last hour's history, and the events of earlier runs
)

// drainSuffix names the file that exists while "drover bgp drain" holds.
const drainSuffix = ".drained"

// besideState returns the path of a state file with another suffix.
func besideState(path, suffix string) string { return strings.TrimSuffix(path, ".json") + suffix }

// adoptChanges renames a container's folder of changes to its stable name. Version 0.2.0 names that
// folder after the network namespace's cookie, and so starts a new one at each boot. The newest is
// the one to continue.
func adoptChanges(state pools.Store) error {
	folder := besideState(state.Path, changesSuffix)
	if filepath.Base(folder) != "director_"+namespace.Container+changesSuffix || !modTime(folder).IsZero() {
		return nil
	}

	old, _ := filepath.Glob(besideState(state.LegacyGlob, changesSuffix)) // the pattern is valid
	if len(old) == 0 {
		return nil
	}

	return os.Rename(slices.MaxFunc(old, func(a, b string) int { return modTime(a).Compare(modTime(b)) }), folder)
}

// unitStateFolder is the StateDirectory of drover.service, for commands run from a shell, where
// STATE_DIRECTORY is not set.
const unitStateFolder = "/var/lib/drover"

// LastState returns the state store of the director that ran here last, whether it was started by systemd or by hand.
func LastState(getenv func(string) string) (pools.Store, error) {
	own, err := stateFile(getenv("STATE_DIRECTORY"))
	if err != nil || getenv("STATE_DIRECTORY") != "" || getenv("DROVER_RUN") != "" {
		return own, err
	}

	units, err := stateFile(unitStateFolder)
	if err != nil || !modTime(units.Path).After(modTime(own.Path)) {
		return own, err
	}

	return units, nil
}

// modTime returns a file's modification time, or the zero time if it doesn't exist.
func modTime(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
