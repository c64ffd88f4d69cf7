package lockcmd

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/internal/text/units"
)

// lockFlags are flock(1)'s flags, and two of our own.
type lockFlags struct {
	shared, nonblock, verbose bool
	wait, hold, socket, busy  string
	conflict                  int
	minHold                   time.Duration
}

func (f *lockFlags) define(flags *pflag.FlagSet) {
	mode := func(shared bool) func(string) error { // the last one wins
		return func(string) error {
			f.shared = shared
			return nil
		}
	}

	flags.BoolFuncP("shared", "s", "hold it together with other shared holders", mode(true))
	flags.BoolFuncP("exclusive", "x", "hold it alone (the default)", mode(false))
	flags.BoolVarP(&f.nonblock, "nonblock", "n", false, "fail instead of waiting")
	flags.StringVarP(&f.wait, "timeout", "w", "", "fail after waiting this many `SECONDS`")
	flags.StringVarP(&f.busy, "conflict-exit-code", "E", "1", "exit `STATUS` if the lock was busy")
	flags.StringP("command", "c", "", "after NAME: run this `TEXT` with $SHELL")
	flags.BoolVar(&f.verbose, "verbose", false, "say how long it took to get the lock, or who has it")
	flags.StringVar(&f.hold, "min-hold", "", "hold it for at least this `DURATION`, so that a short cron job runs once")
	flags.StringVar(&f.socket, "socket", "",
		"ask the agent at this `PATH` (default $DROVER_LOCK_SOCKET, or "+lock.DefaultSocket+")")

	flags.BoolFuncP("write", "e", "", mode(false))
	flags.BoolVar(&f.nonblock, "nb", false, "")
	flags.BoolVar(&f.nonblock, "nonblocking", false, "")
	flags.StringVar(&f.wait, "wait", "", "")
	flags.BoolP("close", "o", false, "") // the command never has the lock's descriptor
	flags.BoolP("no-fork", "F", false, "")
	flags.BoolP("unlock", "u", false, "")

	for _, name := range []string{"write", "nb", "nonblocking", "wait", "close", "no-fork", "unlock"} {
		flags.Lookup(name).Hidden = true
	}

	flags.SetInterspersed(false)
	flags.SetNormalizeFunc(completeFlockFlag)
}

// completeFlockFlag expands the start of one of flock(1)'s long flags, as getopt_long(3) does, unless it is ambiguous.
func completeFlockFlag(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	var matches []string
	longFlags := []string{
		"shared", "exclusive", "unlock", "nonblock", "timeout", "wait",
		"conflict-exit-code", "close", "no-fork", "verbose",
	}
	for _, long := range longFlags {
		if strings.HasPrefix(long, name) {
			matches = append(matches, long)
		}
	}

	if len(matches) == 1 {
		name = matches[0]
	}

	return pflag.NormalizedName(name)
}

// parse reads [flags] NAME [--] COMMAND..., or [flags] NAME -c TEXT.
func (f *lockFlags) parse(
	flags *pflag.FlagSet,
	args []string,
	getenv func(string) string,
) (r lock.Request, command []string, err error) {
	if err := flags.Parse(args); err != nil {
		return r, nil, err
	}

	conflict, errConflict := strconv.ParseUint(f.busy, 10, 8) // pflag would take 010 for octal
	f.conflict = int(conflict)
	args = flags.Args()
	switch {
	case flags.Changed("no-fork"):
		return r, nil, errors.New("--no-fork is not possible: this process must stay to renew the lock")
	case flags.Changed("unlock"):
		return r, nil, errors.New("--unlock is not possible: a lock ends with its command")
	case flags.Changed("command"):
		return r, nil, errors.New("expected -c after the lock's name")
	case errConflict != nil:
		return r, nil, fmt.Errorf("-E %s: expected a status from 0 to 255", f.busy)
	case len(args) == 0:
		return r, nil, errors.New("expected a lock's name and a command")
	}

	r = lock.Request{Name: args[0], Shared: f.shared, Wait: lock.Forever}
	if flags.Changed("timeout") || flags.Changed("wait") {
		if r.Wait, err = lock.ParseSeconds(f.wait); err != nil {
			return r, nil, fmt.Errorf("--timeout %w", err)
		}
	}

	if f.nonblock {
		r.Wait = 0
	}

	if flags.Changed("min-hold") {
		if f.minHold, err = units.ParseDuration(f.hold); err != nil {
			return r, nil, fmt.Errorf("--min-hold: %w", err)
		}
	}

	command, err = lockedCommand(args[1:], cmp.Or(getenv("SHELL"), "/bin/sh"))
	return r, command, cmp.Or(lock.CheckName(r.Name), err)
}

// lockedCommand returns the command that the arguments after a lock's name stand for.
func lockedCommand(args []string, shell string) ([]string, error) {
	switch {
	case len(args) == 0 || (len(args) == 1 && args[0] == "--"):
		return nil, errors.New("expected a command after the lock's name")
	case args[0] == "--":
		return args[1:], nil
	case args[0] == "-c" || args[0] == "--command":
		if len(args) != 2 {
			return nil, fmt.Errorf("%s takes exactly one argument: put the command in quotes", args[0])
		}
		return []string{shell, "-c", args[1]}, nil
	case len(args[0]) > 1 && args[0][0] == '-':
		return nil, fmt.Errorf("%q: expected flags before the lock's name", args[0])
	}

	return args, nil
}
