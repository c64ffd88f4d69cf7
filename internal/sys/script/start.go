package script

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/sys/priority"
)

// start starts c in its own process group. adjust may change the exec.Cmd first. As with execvp(3),
// a script without a "#!" line runs under /bin/sh.
func (c *Command) start(adjust func(*exec.Cmd)) (*exec.Cmd, error) {
	if len(c.Args) == 0 {
		return nil, errors.New("no program")
	}

	if c.Secure {
		if err := Secure(c.Args[0], c.User); err != nil {
			return nil, err
		}
	}

	credential, err := credentials(c.User, c.Group)
	if err != nil {
		return nil, err
	}

	try := func(program string, args []string) (*exec.Cmd, error) {
		cmd := exec.Command(program, args...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: credential}
		adjust(cmd)
		cmd.Env = slices.DeleteFunc(cmd.Environ(), isSupervisorVariable)
		return cmd, starting.pass(func() error { return priority.Start(cmd.Start) })
	}

	cmd, err := try(c.Args[0], c.Args[1:])
	if errors.Is(err, syscall.ENOENT) {
		return nil, cmp.Or(flaw(cmd.Path), unwrapPath(err))
	}
	if errors.Is(err, syscall.ENOEXEC) {
		cmd, err = try("/bin/sh", append([]string{cmd.Path}, c.Args[1:]...))
	}
	if err != nil {
		return nil, unwrapPath(err)
	}

	return cmd, nil
}

// isSupervisorVariable reports whether a NAME=VALUE pair is one that systemd has set for the daemon
// alone. A program that finds these would report to systemd in the daemon's name (sd_notify(3)).
func isSupervisorVariable(pair string) bool {
	name, _, _ := strings.Cut(pair, "=")
	return name == "NOTIFY_SOCKET" || name == "WATCHDOG_USEC" || name == "WATCHDOG_PID"
}

// unwrapPath shortens an *os.PathError to its path and cause, without the operation.
func unwrapPath(err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return fmt.Errorf("%s: %w", e.Path, e.Err)
	}
	return err
}
