package lock

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// stopGrace is how long before its lock may expire a command gets SIGTERM.
	stopGrace = 4 * time.Second
	// killMargin is how long before its lock may expire a command gets SIGKILL.
	killMargin = 500 * time.Millisecond
	// pollInterval is how often terminate checks whether a command's processes are gone.
	pollInterval = 20 * time.Millisecond
)

// ErrLost means that Run has ended a command, or did not start it, because its lock was lost or about to expire.
var ErrLost = errors.New("the lock was lost")

// Run runs cmd while l is held, and passes the signals on to it. If the lock is lost or can't be
// renewed, Run ends the command with all its descendants before the lock can expire, and returns
// ErrLost. If this process is killed, the kernel kills the command.
//
// The caller must have no other child processes: Run takes every descendant of this process for the command's.
func Run(l Lock, cmd *exec.Cmd, signals <-chan os.Signal) (syscall.WaitStatus, error) {
	if time.Until(l.Until()) < stopGrace {
		return 0, ErrLost
	}

	// The kernel sends Pdeathsig when the thread that started the command ends, so the thread must stay.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	t, err := startTree(cmd)
	if err != nil {
		return 0, err
	}
	defer t.closeKillPipe()

	status, ok := t.waitWhileLocked(l, signals)
	if !ok {
		grace := min(time.Until(l.Until())-killMargin, stopGrace)
		t.terminate(grace)
		return 0, ErrLost
	}

	return status, nil
}

// waitWhileLocked forwards signals to the command until the command exits, or the lock is lost or about to expire. It
// reports whether the command has exited while the lock was valid.
func (t *processTree) waitWhileLocked(l Lock, signals <-chan os.Signal) (syscall.WaitStatus, bool) {
	for {
		select {
		case status := <-t.exited:
			// If this process was stopped for a while, the command may have run without the lock.
			return status, time.Until(l.Until()) > 0

		case s := <-signals:
			t.forward(s)

		case <-time.After(time.Until(l.Until()) - stopGrace):
			renewed := time.Until(l.Until()) > stopGrace
			if !renewed {
				return 0, false
			}

		case <-l.Lost():
			return 0, false
		}
	}
}

// terminate sends all processes SIGTERM, and SIGKILL after grace. It returns when they are gone.
func (t *processTree) terminate(grace time.Duration) {
	deadline := time.Now().Add(grace)
	signalDescendants(unix.SIGTERM)

	for {
		// Until the deadline, signal 0 only counts the processes.
		var s syscall.Signal
		if !time.Now().Before(deadline) {
			s = unix.SIGKILL
		}

		remaining := signalDescendants(s)

		// A process that can't be signalled, or hangs in the kernel, must not block Run for ever.
		if remaining == 0 || time.Since(deadline) > TTL {
			return
		}

		time.Sleep(pollInterval)
	}
}
