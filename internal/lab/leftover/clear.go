package leftover

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/process"
)

// clear removes the run's processes, namespaces, mounts and files. It removes the run's folder last, so that the next
// sweep finds the run again if an earlier step fails.
func (r Run) clear() error {
	names, err := filepath.Glob(filepath.Join(namespaces, r.prefix()+"*"))
	if err != nil {
		return err
	}

	if err := r.stopProcesses(names); err != nil {
		return err
	}

	for _, name := range names {
		if err := remove(name); err != nil {
			return err
		}
	}

	mounts, err := mountsBelow(r.folder)
	if err != nil {
		return err
	}

	for _, mount := range slices.Backward(mounts) { // the last one first, as one may be over another
		if err := unmount(mount); err != nil {
			return err
		}
	}

	states, err := filepath.Glob(filepath.Join(labs, r.prefix()+"*"))
	for _, folder := range append(states, r.folder) {
		err = errors.Join(err, os.RemoveAll(folder))
	}

	return err
}

// remove deletes the name of a network namespace, as `ip netns delete` does.
func remove(name string) error {
	if err := unmount(name); err != nil {
		return err
	}

	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return nil
}

// unmount detaches the mount at path. It succeeds if nothing is mounted there, because another run may be cleaning up
// at the same time.
func unmount(path string) error {
	err := unix.Unmount(path, unix.MNT_DETACH)
	if err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("unmount %s: %w", path, err)
	}
	return nil
}

// mountsBelow returns the mount points below folder, in the order in which they were mounted.
func mountsBelow(folder string) ([]string, error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, err
	}

	var found []string
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 4 && strings.HasPrefix(fields[4], folder+"/") {
			found = append(found, fields[4])
		}
	}

	return found, nil
}

// stopProcesses stops the processes that the test run started. It recognizes them by the run's
// folder in their environment. Some programs overwrite their environment with their title, so it
// also stops all processes in the run's network namespaces. names holds the paths of those
// namespaces.
func (r Run) stopProcesses(names []string) error {
	own := map[inode]bool{}
	for _, name := range names {
		if i, err := inodeOf(name); err == nil {
			own[i] = true
		}
	}

	all, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return err
	}

	var group sync.WaitGroup
	failed := make([]error, len(all))
	for i, path := range all {
		pid, err := strconv.Atoi(filepath.Base(path))
		start, errStart := process.Start(pid)
		if err != nil || errStart != nil || pid == os.Getpid() || !r.started(path, own) {
			continue
		}

		group.Go(func() {
			failed[i] = process.Stop(pid, func() bool { return process.Alive(pid, start) })
		})
	}

	group.Wait()
	return errors.Join(failed...)
}

func (r Run) started(process string, own map[inode]bool) bool {
	environment, _ := os.ReadFile(filepath.Join(process, "environ"))
	for variable := range bytes.SplitSeq(environment, []byte{0}) {
		_, value, _ := strings.Cut(string(variable), "=")
		if value == r.folder || strings.HasPrefix(value, r.folder+"/") {
			return true
		}
	}

	i, err := inodeOf(filepath.Join(process, "ns/net"))
	return err == nil && own[i]
}

// An inode identifies a network namespace, whatever path leads to it.
type inode struct{ device, number uint64 }

func inodeOf(path string) (inode, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return inode{stat.Dev, stat.Ino}, err
}
