package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// state is what another process needs to know to use a lab or take it down.
type state struct {
	Config     Config            `json:"config"`
	Namespaces map[string]uint64 `json:"namespaces"` // name to cookie
	Processes  []Process         `json:"processes"`
	Disks      string            `json:"disks,omitempty"`
	Helpers    []helper          `json:"helpers,omitempty"`
}

func (l *Lab) stateFile() string { return filepath.Join(l.folder, "state.json") }

func (l *Lab) save(context.Context) error {
	text, err := json.MarshalIndent(state{l.Config, l.namespaces, l.processes, l.disks, l.helpers}, "", "  ")
	if err != nil {
		return fmt.Errorf("save state: %w", err)
	}

	if err := atomicfile.Write(l.stateFile(), append(text, '\n'), 0o644); err != nil {
		return fmt.Errorf("save state: %w", err)
	}

	return nil
}

// Names returns the labs that are up. Only root can list them.
func Names() (names []string) {
	entries, _ := os.ReadDir(stateRoot)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// Open finds a lab that is up. Its error wraps ErrNotUp if there is none, and ErrConfig if the name
// cannot be a lab's.
func Open(name string) (*Lab, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}

	l := &Lab{Config: Config{Name: name}, folder: filepath.Join(stateRoot, name)}
	if _, err := os.Stat(l.folder); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("lab %q is %w", name, ErrNotUp)
	}

	text, err := os.ReadFile(l.stateFile())
	if errors.Is(err, fs.ErrNotExist) { // Up was killed before its first step
		l.Topology = &Topology{}
		return l, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read state: %w", err)
	}

	var s state
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, fmt.Errorf("read state %s: %w", l.stateFile(), err)
	}

	l.Config = s.Config
	l.namespaces = s.Namespaces
	l.processes = s.Processes
	l.disks = s.Disks
	l.helpers = s.Helpers
	l.Topology = plan(l.Config)

	return l, nil
}

// refresh reloads the namespaces and processes from the state file, which other processes may have
// changed. The caller must hold this lab's file lock (Lab.lock).
func (l *Lab) refresh() {
	segment := l.Namespace(Segment) // a later lab of the same name has another cookie
	if now, err := Open(l.Config.Name); err == nil && now.namespaces[segment] == l.namespaces[segment] {
		l.namespaces = now.namespaces
		l.processes = now.processes
	}
}
