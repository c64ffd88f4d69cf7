// Package process checks and stops processes that are not our children, by PID. It never signals another process that
// has since reused the PID (pidfd_open(2)).
package process

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// grace is how long a process has to end after SIGTERM before it gets SIGKILL.
const grace = 2 * time.Second

// killTimeout is how long a process has to end after SIGKILL. It needs a CPU for that, and may have much to free.
const killTimeout = 30 * time.Second

// A step is a signal that stops a process, and how long that may take.
type step struct {
	signal  unix.Signal
	timeout time.Duration
}

// Stop sends SIGTERM to a process, then SIGKILL after a grace period, and waits until the process has exited. isIt must
// report whether pid is still the intended process; Stop calls it after opening a pidfd, so PID reuse can't redirect
// the signals. Stop returns nil if the process is already gone or isIt returns false.
func Stop(pid int, isIt func() bool) error {
	return stop(pid, isIt, step{unix.SIGTERM, grace}, step{unix.SIGKILL, killTimeout})
}

// Kill is like Stop, but sends SIGKILL at once.
func Kill(pid int, isIt func() bool) error { return stop(pid, isIt, step{unix.SIGKILL, killTimeout}) }

func stop(pid int, isIt func() bool, steps ...step) error {
	if pid <= 0 {
		return fmt.Errorf("stop process %d: a PID must be positive", pid)
	}

	fd, err := unix.PidfdOpen(pid, 0)

	// A thread of another process may have got the PID since. The error for a thread depends on the kernel's version.
	isThread := errors.Is(err, unix.ENOENT) || errors.Is(err, unix.EINVAL)
	if errors.Is(err, unix.ESRCH) || isThread {
		return nil
	}
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // older seccomp filters answer EPERM to calls that they don't know
		return stopByPID(pid, isIt, steps)
	}
	if err != nil {
		return fmt.Errorf("stop process %d: %w", pid, err)
	}
	defer unix.Close(fd)

	if !isIt() {
		return nil
	}

	for _, step := range steps {
		if err := unix.PidfdSendSignal(fd, step.signal, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("stop process %d: %w", pid, err)
		}

		ended, err := waitEnd(fd, step.timeout)
		if err != nil {
			return fmt.Errorf("stop process %d: %w", pid, err)
		}
		if ended {
			return nil
		}
	}

	return fmt.Errorf("stop process %d: still there after SIGKILL", pid)
}

// waitEnd waits up to limit for the process of a pidfd to exit, and reports whether it did.
func waitEnd(pidfd int, limit time.Duration) (bool, error) {
	deadline := time.Now().Add(limit)
	for {
		left := max(0, time.Until(deadline).Milliseconds())
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, int(left))
		if errors.Is(err, unix.EINTR) {
			continue
		}
		return n > 0, err
	}
}
