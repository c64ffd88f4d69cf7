package syncdaemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Start launches a sync daemon as a separate process, and waits until it is ready. The function program builds that
// process's command, which must pass spec, the daemon's encoded settings, to Serve. The error is lvs.ErrDaemonRuns if a
// daemon with the same role (master or backup) is running, or else the daemon's own startup error.
func (h Host) Start(d lvs.SyncDaemon, program func(spec string) *exec.Cmd) error {
	if err := h.checkNotRunning(d.Role); err != nil {
		return err
	}

	spec, err := json.Marshal(d)
	if err != nil {
		return err
	}

	answer, ready, err := os.Pipe()
	if err != nil {
		return err
	}
	defer answer.Close()

	c := program(string(spec))
	c.ExtraFiles = []*os.File{ready}
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // so that it outlives the terminal

	err = c.Start()
	ready.Close()
	if err != nil {
		return fmt.Errorf("start the %s sync daemon: %w", d.Role, err)
	}

	text, err := io.ReadAll(answer)
	if err == nil && string(text) == readyMessage {
		return c.Process.Release()
	}

	_ = c.Wait() // the reason for the failure is in text
	if why := strings.TrimSpace(string(text)); why != "" {
		return errors.New(why)
	}

	return fmt.Errorf("the %s sync daemon ended before it was ready", d.Role)
}

// checkNotRunning returns lvs.ErrDaemonRuns if a sync daemon with the given role (master or backup) is running.
func (h Host) checkNotRunning(role lvs.SyncRole) error {
	running, err := h.read(role)
	if err == nil && running != nil {
		err = lvs.ErrDaemonRuns
	}
	return err
}

const readyMessage = "ready\n"

// readyFD is the descriptor of the pipe on which the daemon reports to Start: the first after stderr.
const readyFD = 3

// Serve runs in the process that Start launches. It registers the process as the master or backup
// sync daemon, and calls the function run. That function must call its ready callback once it has
// started, and return when the daemon should exit. An error before that callback becomes the error
// of Start.
func (h Host) Serve(spec string, run func(d lvs.SyncDaemon, ready func()) error) error {
	answer := os.NewFile(readyFD, "ready")
	ready := sync.OnceFunc(func() {
		fmt.Fprint(answer, readyMessage)
		answer.Close()
	})

	err := h.serve(spec, func(d lvs.SyncDaemon) error { return run(d, ready) })
	if err != nil {
		fmt.Fprint(answer, err) // has no effect once ready has closed the pipe
	}

	return err
}

func (h Host) serve(spec string, run func(lvs.SyncDaemon) error) error {
	var d lvs.SyncDaemon
	if err := json.Unmarshal([]byte(spec), &d); err != nil {
		return fmt.Errorf("sync daemon: %w", err)
	}

	release, err := h.claim(d)
	if err != nil {
		return err
	}
	defer release()

	return run(d)
}
