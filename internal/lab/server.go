package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// startLimit is how long a server process may take to start listening.
const startLimit = 30 * time.Second

// startServers starts the server program on each real server and waits until all of them listen.
func (l *Lab) startServers(ctx context.Context) error {
	start := l.startBuiltin
	if l.Config.Server == Nginx {
		start = l.startNginx
	}

	for _, rs := range Servers {
		if err := start(ctx, rs); err != nil {
			return fmt.Errorf("start server %s: %w", rs, err)
		}
	}

	return nil
}

// startBuiltin runs `drover lab serve` on rs, and waits until it reports on file descriptor 3, a pipe, that it listens.
func (l *Lab) startBuiltin(ctx context.Context, rs string) error {
	return l.startBuiltinOn(ctx, rs, nil)
}

func (l *Lab) startBuiltinOn(ctx context.Context, rs string, addresses []string) error {
	ready, readyPipe, err := os.Pipe()
	if err != nil {
		return err
	}
	defer ready.Close()

	cmd := exec.Command(l.Config.Program, append([]string{"lab", "serve", rs}, addresses...)...)
	cmd.ExtraFiles = []*os.File{readyPipe}

	err = l.startProcess(ctx, rs, cmd)
	readyPipe.Close()
	if err != nil {
		return err
	}

	if err := ready.SetReadDeadline(time.Now().Add(startLimit)); err != nil {
		return err
	}

	word, err := io.ReadAll(ready)
	if err != nil || string(word) != readyWord {
		return errors.Join(fmt.Errorf("it does not listen: %s", l.lastLog(rs)), err)
	}

	return nil
}

// startProcess starts cmd in a node, and saves the new process in the lab's state file.
func (l *Lab) startProcess(ctx context.Context, node string, cmd *exec.Cmd) error {
	process, err := l.spawn(node, l.logFile(node), cmd)
	if err != nil {
		return err
	}
	l.processes = append(l.processes, process)
	return l.save(ctx)
}

// spawn starts a program in a node, in a session of its own so that it outlives the terminal.
func (l *Lab) spawn(node, logFile string, cmd *exec.Cmd) (Process, error) {
	log, err := os.Create(logFile)
	if err != nil {
		return Process{}, err
	}
	defer log.Close()

	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(cmd.Environ(), namespace.NodeVariable+"="+node)
	cmd.Dir = "/"
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Setsid = true

	if err := l.Do(node, cmd.Start); err != nil {
		return Process{}, err
	}

	process, err := identify(node, cmd.Process.Pid)
	if err != nil {
		return Process{}, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}

	// Reap the child if it ends before this program does. Its state is looked up by PID and start time.
	go func() { _ = cmd.Wait() }()
	return process, nil
}

func (l *Lab) logFile(node string) string { return filepath.Join(l.folder, node+".log") }

// lastLog returns the last line of a node's log file.
func (l *Lab) lastLog(node string) string {
	text, err := os.ReadFile(l.logFile(node))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}

// StopServer stops the process of a real server, which then refuses connections, or of a director. It returns nil if
// the process has ended already. In a LAMP lab, it powers the machine off.
func (l *Lab) StopServer(ctx context.Context, node string) error {
	return l.changeServer(node, func() error {
		if l.Config.LAMP != nil {
			return l.powerOff(node)
		}
		return l.stopProcesses(ctx, node)
	})
}

func (l *Lab) stopProcesses(ctx context.Context, node string) error {
	var failed error
	for _, p := range l.processes {
		if p.Node == node {
			failed = errors.Join(failed, p.stop())
		}
	}

	if failed != nil {
		return failed
	}

	l.forget(node)
	return l.save(ctx)
}

// StartServer starts the process of a real server or of a director, unless it runs already. In a LAMP lab, it begins to
// boot the machine: see AwaitBoot.
func (l *Lab) StartServer(ctx context.Context, node string) error {
	return l.changeServer(node, func() error {
		if slices.ContainsFunc(l.processes, func(p Process) bool { return p.Node == node && p.Alive() }) {
			return nil
		}

		l.forget(node)

		switch {
		case l.Config.LAMP != nil:
			return l.powerOn(ctx, node)
		case slices.Contains(l.Topology.directors, node):
			return l.startDirector(ctx, node)
		case l.Config.Server == Nginx:
			return l.startNginx(ctx, node)
		}

		return l.startBuiltin(ctx, node)
	})
}

// forget removes a node's ended processes from l.processes.
func (l *Lab) forget(node string) {
	l.processes = slices.DeleteFunc(l.processes, func(p Process) bool { return p.Node == node })
}

// Stoppable returns the nodes that StopServer and StartServer accept.
func (l *Lab) Stoppable() []string {
	switch {
	case l.Config.LAMP != nil:
		return l.Machines()
	case l.DirectorFile(Director) != "":
		return slices.Concat(Servers, l.Topology.directors)
	}

	return Servers
}

func (l *Lab) changeServer(node string, change func() error) error {
	if known := l.Stoppable(); !slices.Contains(known, node) {
		return fmt.Errorf("%w: server %q: expected %s", ErrConfig, node, join(known))
	}
	return l.locked(change)
}

// locked calls change under the lab's lock, with the current state.
func (l *Lab) locked(change func() error) error {
	unlock, err := l.lock()
	if err != nil {
		return err
	}
	defer unlock()

	l.refresh()
	return change()
}
