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
	// killMargin is how long before then it gets SIGKILL.
	killMargin = 500 * time.Millisecond
	// pollInterval is how often the processes of a command that must end are looked for.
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

	runtime.LockOSThread() // Pdeathsig is sent when the thread ends
	defer runtime.UnlockOSThread()

	t, err := startTree(cmd)
	if err != nil {
		return 0, err
	}
	defer t.letGo()

	for {
		select {
		case status := <-t.exited:
			if time.Until(l.Until()) > 0 {
				return status, nil
			}
			// This process was stopped meanwhile, so the command may have run without the lock.
		case s := <-signals:
			t.forward(s)
			continue
		case <-time.After(time.Until(l.Until()) - stopGrace):
			if time.Until(l.Until()) > stopGrace {
				continue
			}
		case <-l.Lost():
		}

		t.end(min(time.Until(l.Until())-killMargin, stopGrace))
		return 0, ErrLost
	}
}

// end sends all processes SIGTERM, and SIGKILL after grace. It returns when they are gone.
func (t *tree) end(grace time.Duration) {
	deadline := time.Now().Add(grace)
	signalDescendants(unix.SIGTERM)

	for {
		var s syscall.Signal
		if !time.Now().Before(deadline) {
			s = unix.SIGKILL
		}

		// A process that can't be signalled, or hangs in the kernel, must not keep this one for ever.
		if signalDescendants(s) == 0 || time.Since(deadline) > TTL {
			return
		}

		time.Sleep(pollInterval)
	}
}
