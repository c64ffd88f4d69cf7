package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// disk is the mount point at which each server sees its own folder. So all servers use the same paths, as real servers
// do.
const disk = "/srv"

// waitTimeout is the timeout of each wait on a diskStage. It allows for a slow machine.
const waitTimeout = 2 * time.Minute

// A diskStage is a running demo whose servers have their own folders and programs. After the first error, its steps do
// nothing.
type diskStage struct {
	stage
	folder string // has a disk for each server
	stops  []func()
	checks []Check
	err    error
}

// perform builds a lab for DR and IPv4, runs the acts in it, and shows the checks. It removes everything at the end.
func (s *diskStage) perform(ctx context.Context, name string, acts ...func(context.Context)) (result Result, err error) {
	if s.folder, err = os.MkdirTemp("", "drover-demo-"); err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.folder)) }()

	s.show(Waiting{Text: "bringing the lab up"})

	program := filepath.Join(s.folder, "drover") // a copy: the servers' own disks may hide this one
	if out, err := exec.Command("cp", fmt.Sprintf("/proc/%d/exe", os.Getpid()), program).CombinedOutput(); err != nil {
		return result, fmt.Errorf("copy drover: %w: %s", err, out)
	}

	if s.lab, err = lab.Up(ctx, lab.Config{Name: name, Mode: lab.DR, Family: lab.V4, Program: program}); err != nil {
		return result, err
	}

	for _, act := range acts {
		if s.err == nil {
			act(ctx)
		}
	}

	s.show(Waiting{Text: "taking the lab down"})
	for _, stop := range slices.Backward(s.stops) {
		stop()
	}

	err = errors.Join(cmp.Or(ctx.Err(), s.err), s.lab.Down())
	for _, c := range s.checks {
		s.show(c)
	}

	return Result{Lab: name, Mode: lab.DR, Family: lab.V4, Checks: s.checks}, err
}

// daemon runs a program on a server until the demo ends.
func (s *diskStage) daemon(node, line string) error { return s.start(node, s.daemonCommand(line)) }

// daemonCommand prepares a program that is stopped when the demo ends.
func (s *diskStage) daemonCommand(line string) *exec.Cmd {
	ctx, stop := context.WithCancel(context.Background())
	words := strings.Fields(line)
	cmd := s.lab.Command(ctx, words[0], words[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(unix.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	s.stops = append(s.stops, func() {
		stop()
		_ = cmd.Wait() // it was told to end
	})

	return cmd
}

func (s *diskStage) path(node, name string) string { return filepath.Join(s.folder, node, name) }

// start starts cmd on a server, in a new mount namespace that has the server's folder at /srv.
func (s *diskStage) start(node string, cmd *exec.Cmd) error {
	return s.lab.Do(node, func() error { // on a thread that ends afterwards
		if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
			return err
		}

		if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
			return err
		}

		if err := unix.Mount(s.path(node, ""), disk, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("give %s its own %s: %w", node, disk, err)
		}

		return cmd.Start()
	})
}

// shell runs a bash command line on a server, and returns its combined output.
func (s *diskStage) shell(ctx context.Context, node, line string) (string, error) {
	cmd := s.lab.Command(ctx, "bash", "-c", line)
	var output strings.Builder
	cmd.Env = append(cmd.Env, "no_proxy=*")
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.Cancel = func() error { return cmd.Process.Signal(unix.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second

	err := s.start(node, cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("run %s on %s: %w: %s", line, node, err, strings.TrimSpace(output.String()))
	}

	return output.String(), err
}

// until calls try until it succeeds. After waitTimeout, it returns try's last error.
func until(ctx context.Context, try func() error) error {
	for begin := time.Now(); ; {
		if err := try(); err == nil || time.Since(begin) > waitTimeout {
			return err
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Millisecond + time.Since(begin)/20):
		}
	}
}

func (s *diskStage) heading(text string) {
	if s.err == nil {
		s.show(Heading(text))
	}
}

func (s *diskStage) check(name, want, got, detail string) {
	if want != got {
		detail = fmt.Sprintf("got %q, want %q", got, want)
	}
	if s.err == nil {
		s.checks = append(s.checks, Check{Name: name, OK: want == got, Detail: detail})
	}
}

// step runs a command, and shows it with its output.
func (s *diskStage) step(node, line string, run func() (string, error)) (output string) {
	if s.err == nil {
		s.show(Waiting{Text: line})
		output, s.err = run()
		s.show(Command{Node: node, Line: line, Output: output})
	}
	return output
}
