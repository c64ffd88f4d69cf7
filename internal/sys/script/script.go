// Package script runs the external programs that a configuration names. It can run them as another
// user and with a timeout, which kills their children too.
package script

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// killGracePeriod is the time between SIGTERM and SIGKILL, as in keepalived.
const killGracePeriod = 2 * time.Second

// A Command is a program to run.
type Command struct {
	Args    []string
	User    string        // name or number; empty means DefaultUser
	Group   string        // empty means the user's primary group
	Timeout time.Duration // 0 means no limit
	Secure  bool          // enable_script_security: refuse a program that fails the check in Secure
}

// Start starts a long-running program, which gets SIGTERM when this process ends. The caller must wait for it.
func Start(c Command) (*exec.Cmd, error) {
	return c.start(func(cmd *exec.Cmd) { cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM })
}

// An Exit describes how a program has ended.
type Exit struct {
	Status   int    // exit status; -1 if a signal ended it
	Signal   string // the signal's name, such as "killed", or empty
	TimedOut bool
	Output   string // the start of its output, on one line
	Flaw     string // what is wrong with the file of a script that has failed, such as its line ends; usually empty
}

// String describes the exit in a few words, for the log.
func (e Exit) String() string {
	var text string
	switch {
	case e.TimedOut:
		text = "it took too long and was stopped"
	case e.Signal != "":
		text = "ended by signal: " + e.Signal
	default:
		text = fmt.Sprintf("exit status %d", e.Status)
	}

	if e.Flaw != "" {
		text += " (" + e.Flaw + ")"
	}
	if e.Output != "" {
		text += ", it said: " + e.Output
	}

	return text
}

// Run runs a program and waits for it. If the timeout passes or ctx ends, the program's whole
// process group gets SIGTERM, and SIGKILL after a grace period. The error is for a program that
// could not be started; a nonzero status is only reported in Exit. Background jobs of a program
// that exits in time keep running.
func Run(ctx context.Context, c Command) (Exit, error) {
	output, err := newOutput()
	if err != nil {
		return Exit{}, err
	}

	cmd, err := c.start(func(cmd *exec.Cmd) {
		cmd.Dir = "/"
		cmd.Stdout = output.writer
		cmd.Stderr = output.writer
	})
	if err != nil {
		output.finish()
		return Exit{}, err
	}

	// The wait for the start is not the program's fault.
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}

	ended := make(chan struct{})
	stopped := make(chan bool, 1)
	go func() { stopped <- killOnCancel(ctx, cmd.Process.Pid, ended) }()

	waitErr := cmd.Wait()
	close(ended)

	exit := Exit{Status: cmd.ProcessState.ExitCode(), TimedOut: <-stopped, Output: output.finish()}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		exit.Signal = status.Signal().String()
	}

	if exit.Status > 0 {
		if err := Check(c.Args[0]); err != nil {
			exit.Flaw = err.Error()
		}
	}

	var e *exec.ExitError
	if waitErr != nil && !errors.As(waitErr, &e) {
		return exit, waitErr
	}

	return exit, nil
}

// killOnCancel terminates a process group when ctx ends, unless the process ends first. It reports whether it sent a
// signal.
func killOnCancel(ctx context.Context, group int, ended <-chan struct{}) bool {
	select {
	case <-ended:
		return false
	case <-ctx.Done():
	}

	_ = unix.Kill(-group, unix.SIGTERM)
	timer := time.NewTimer(killGracePeriod)
	defer timer.Stop()

	select {
	case <-ended:
	case <-timer.C:
	}

	// Also kill whatever the program has left behind in its group.
	_ = unix.Kill(-group, unix.SIGKILL)
	return true
}
