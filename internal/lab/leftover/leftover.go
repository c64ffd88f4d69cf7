// Package leftover isolates concurrent test runs on a machine, and removes what a killed run has left: processes,
// network namespaces, mounts with their BPF pins, and temporary folders. The names of a run's resources contain its PID
// and start time, so a live run is never touched.
package leftover

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/drover-lvs/drover/internal/sys/process"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// The places where a run leaves something beside its own folder.
const (
	namespaces = "/run/netns"      // ip-netns(8)
	labs       = "/run/drover/lab" // the states of package lab
)

// A Run is a process that runs tests. Its folder holds its temporary files and BPF pins. Its child processes inherit
// the folder's path in their environment.
type Run struct {
	pid    int
	start  uint64
	folder string
}

// Begin removes what killed runs have left, and gives this process a folder of its own for temporary files.
func Begin() (Run, error) {
	if err := Sweep(); err != nil {
		return Run{}, err
	}

	r := Run{pid: os.Getpid()}
	var err error
	if r.start, err = process.Start(r.pid); err != nil {
		return r, err
	}

	r.folder = filepath.Join(os.TempDir(), fmt.Sprintf("drover-%d-%d", r.pid, r.start))
	if err := os.Mkdir(r.folder, 0o755); err != nil {
		return r, err
	}

	// As /tmp is: some tests run programs as other users.
	return r, errors.Join(os.Chmod(r.folder, 0o777|os.ModeSticky), os.Setenv("TMPDIR", r.folder), os.Setenv("DROVER_RUN", r.RunFolder()))
}

// Tests runs a package's tests, a *testing.M, between Begin and End, and returns the exit status.
func Tests(m interface{ Run() int }) (status int) {
	r, err := Begin()
	if err == nil {
		status = m.Run()
		err = r.End()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}

	return status
}

// Folder returns the folder of the run's temporary files.
func (r Run) Folder() string { return r.folder }

// RunFolder returns the run's DROVER_RUN folder, which keeps its pins apart from the pins of a real installation.
func (r Run) RunFolder() string { return filepath.Join(r.folder, "run") }

// Prefix returns the prefix for the names of all labs and network namespaces of this process.
func Prefix() string {
	start, _ := process.Start(os.Getpid()) // the same call succeeded in Begin
	return Run{pid: os.Getpid(), start: start}.prefix()
}

func (r Run) prefix() string { return fmt.Sprintf("t%d-%d-", r.pid, r.start) }

// End removes everything that belongs to the run. It returns an error that names the namespaces, labs and mounts that
// the tests left behind.
func (r Run) End() error {
	var left []error
	for _, pattern := range []string{filepath.Join(namespaces, r.prefix()+"*"), filepath.Join(labs, r.prefix()+"*")} {
		if found, _ := filepath.Glob(pattern); len(found) > 0 {
			left = append(left, fmt.Errorf("left behind: %q", found))
		}
	}

	if found, err := mountsBelow(r.folder); err != nil || len(found) > 0 {
		left = append(left, fmt.Errorf("left behind: mounts %q", found), err)
	}

	return errors.Join(errors.Join(left...), r.clear())
}

// Sweep removes what killed runs have left.
func Sweep() error {
	if err := sweep(os.TempDir()); err != nil {
		return fmt.Errorf("remove what a killed run has left: %w", err)
	}
	return nil
}

var folderName = lazy.Compile(`^drover-(\d+)-(\d+)$`)

// sweep cleans up after each test run that died without calling End. It looks for their folders in the given directory.
func sweep(temporary string) error {
	entries, err := os.ReadDir(temporary)
	if err != nil {
		return err
	}

	var failed []error
	for _, entry := range entries {
		fields := folderName.FindStringSubmatch(entry.Name())
		if fields == nil {
			continue
		}

		pid, errPID := strconv.Atoi(fields[1])
		start, errStart := strconv.ParseUint(fields[2], 10, 64)
		if errPID != nil || errStart != nil || process.Alive(pid, start) {
			continue
		}

		failed = append(failed, Run{pid, start, filepath.Join(temporary, entry.Name())}.clear())
	}

	return errors.Join(failed...)
}
