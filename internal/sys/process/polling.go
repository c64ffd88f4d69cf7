package process

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"golang.org/x/sys/unix"
)

// stopByPID is Stop where there are no pidfds, as before Linux 5.3. It compares the process's start
// time right before each signal. To redirect a signal, the kernel would have to go through all PIDs
// between these two system calls.
func stopByPID(pid int, isIt func() bool, steps []step) error {
	start, err := Start(pid)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("stop process %d: %w", pid, err)
	}
	if !isIt() {
		return nil
	}

	for _, step := range steps {
		if !Alive(pid, start) {
			return nil
		}

		if err := unix.Kill(pid, step.signal); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("stop process %d: %w", pid, err)
		}

		for end := time.Now().Add(step.timeout); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
			if hasEnded(pid, start) {
				return nil
			}
		}
	}

	return fmt.Errorf("stop process %d: still there after SIGKILL", pid)
}

// hasEnded reports whether all threads of a process have exited. The first thread can be a zombie
// while others still hold the process's sockets and locks.
func hasEnded(pid int, start uint64) bool {
	if is, err := Start(pid); err != nil || is != start {
		return true
	}
	var tasks unix.Stat_t // the folder has two links, and one for each thread
	return !Alive(pid, start) && (unix.Stat(fmt.Sprintf("/proc/%d/task", pid), &tasks) != nil || tasks.Nlink <= 3)
}
