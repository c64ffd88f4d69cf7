package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// Do runs fn on a thread inside a node's network namespace. Sockets that fn makes stay in it;
// goroutines that fn starts are not in it.
func (l *Lab) Do(node string, fn func() error) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	return inNamespace(l.Namespace(node), fn)
}

func (l *Lab) checkNode(node string) error {
	if node == Segment || slices.Contains(l.Topology.Nodes, node) {
		return nil
	}
	nodes := append(slices.Clone(l.Topology.Nodes), Segment)
	return fmt.Errorf("%w: node %q: this lab has %s", ErrConfig, node, join(nodes))
}

// Command prepares a command for Start. The names drover, ipvsadm, ipvsadm-save and ipvsadm-restore resolve to
// Config.Program, both for the command and for its children.
func (l *Lab) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	own := filepath.Join(l.programFolder(), name)
	if filepath.Base(name) == name {
		if _, err := os.Stat(own); err == nil {
			name = own
		}
	}

	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "PATH="+l.programFolder()+":"+os.Getenv("PATH"))
	return cmd
}

// CommandOn is like Command, but if node is a Debian machine, it runs the program that is installed
// there, not the host's.
func (l *Lab) CommandOn(ctx context.Context, node string, args ...string) *exec.Cmd {
	if slices.Contains(l.Machines(), node) {
		return l.Machine(node).Command(ctx, args...)
	}
	return l.Command(ctx, args[0], args[1:]...)
}

// Start starts a command in a node, with the /sys of that node. The caller waits for it.
func (l *Lab) Start(node string, cmd *exec.Cmd) error {
	return l.Do(node, func() error {
		if err := ownSysfs(); err != nil {
			return err
		}
		cmd.Env = append(cmd.Environ(), namespace.NodeVariable+"="+node)
		return cmd.Start()
	})
}

// Exec runs a program in a node and returns its standard output. If the program exits with a failure, the error
// includes its standard error and wraps an *exec.ExitError.
func (l *Lab) Exec(ctx context.Context, node string, args ...string) ([]byte, error) {
	if len(args) == 0 {
		return nil, fmt.Errorf("%w: no command to run in %s", ErrConfig, node)
	}

	var stdout, stderr bytes.Buffer
	cmd := l.CommandOn(ctx, node, args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr

	err := l.Start(node, cmd)
	if err == nil {
		err = cmd.Wait()
	}

	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		err = fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	if err != nil {
		return stdout.Bytes(), fmt.Errorf("run %s in %s: %w", strings.Join(args, " "), node, err)
	}

	return stdout.Bytes(), nil
}
