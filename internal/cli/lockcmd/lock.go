package lockcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/internal/text/input"
)

// The exit statuses of sysexits.h, as flock(1) uses them.
const (
	exitUsage       = 64
	exitNoInput     = 66
	exitUnavailable = 69
	exitTempFail    = 75
)

const lockHelp = `Run a command while holding a lock that all machines of the cluster share. The
flags are those of flock(1). The command finds a fencing token in
$DROVER_LOCK_TOKEN: each holder's is greater than the one before.

The lock is free when the command exits, or 30 seconds after its machine has
died. If this machine loses the lock, the command and all that it has started
get SIGTERM, and SIGKILL before another machine can have the lock.

Users other than root need a locks block in the agent's drover.conf.

Exit status: that of the command; 1, or that of -E, if the lock was busy; 64 for
wrong usage; 66 without a cluster or an agent; 69 if the command can't be run;
75 if the cluster has no quorum, or the lock was lost.`

// newLockCommand returns `drover lock`. It parses its own arguments, because they follow flock(1).
func newLockCommand(env *ui.Env) *cobra.Command {
	var f lockFlags
	cmd := &cobra.Command{
		Use:   "lock [flags] NAME -- COMMAND [ARGUMENT...]",
		Short: "Run a command while holding a lock of the whole cluster",
		Long:  lockHelp,
		Example: "  drover lock deploy -- ./migrate.sh\n" +
			"  drover lock -n --min-hold 30s invoices -c 'php invoices.php'",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			request, command, err := f.parse(cmd.Flags(), args, env.Getenv)
			if help, _ := cmd.Flags().GetBool("help"); help {
				return cmd.Help()
			}
			if err != nil {
				return &exit.Error{Status: exitUsage, Err: fmt.Errorf("%w; see drover lock --help", err)}
			}

			return runLocked(cmd.Context(), env, &f, request, command)
		},
	}

	f.define(cmd.Flags())
	return cmd
}

// openLocker returns the store's locks for root, so that they outlast a restart of the agent, and
// the agent's for others.
func openLocker(env *ui.Env, socket string) (_ lock.Locker, done func(), _ error) {
	socket = cmp.Or(socket, env.Getenv("DROVER_LOCK_SOCKET"))
	if socket != "" || os.Geteuid() != 0 {
		return lock.NewClient(cmp.Or(socket, lock.DefaultSocket)), func() {}, nil
	}

	session, err := cluster.Open(cluster.Folder(env.Getenv))
	if err != nil {
		return nil, nil, err
	}

	manager := lock.NewManager(session.Store(), session.Self().Name)
	return manager, func() {
		manager.Close()
		session.Close()
	}, nil
}

// withLockAdvice adds the next step to the errors of the agent's socket.
func withLockAdvice(err error) error {
	switch {
	case errors.Is(err, lock.ErrNoAgent):
		return fmt.Errorf("%w: add locks { group NAME } to drover.conf, and reload the agent", err)
	case errors.Is(err, fs.ErrPermission):
		return errors.New("permission denied: locks are for root, and for the group in drover.conf's locks block")
	}

	return err
}

func runLocked(ctx context.Context, env *ui.Env, f *lockFlags, r lock.Request, command []string) error {
	locker, done, err := openLocker(env, f.socket)
	if err != nil {
		return &exit.Error{Status: exitNoInput, Err: err}
	}
	defer done()

	r.Owner = lock.Owner{User: lock.UserName(os.Geteuid()), PID: os.Getpid(), Program: filepath.Base(command[0])}

	signals := make(chan os.Signal, 4)
	for _, s := range []os.Signal{unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT} {
		if !signal.Ignored(s) { // as under nohup
			signal.Notify(signals, s)
		}
	}
	defer signal.Stop(signals)

	requested := time.Now()
	l, err := acquire(ctx, locker, r, signals)
	if err != nil {
		return f.refused(err, r.Name)
	}

	taken := time.Now()
	defer func() {
		if err := l.Release(ctx); err != nil && f.verbose {
			fmt.Fprintf(env.Stderr, "drover: the lock is left to expire: %v\n", err)
		}
	}()

	if f.verbose {
		fmt.Fprintf(env.Stdout, "drover: getting lock took %.6f seconds\ndrover: executing %s\n",
			taken.Sub(requested).Seconds(), command[0])
	}

	status, err := runUnder(l, command, signals)
	switch {
	case errors.Is(err, lock.ErrLost):
		return &exit.Error{
			Status: exitTempFail,
			Err:    fmt.Errorf("lock %q was lost, so %s was ended: see drover cluster status", r.Name, command[0]),
		}
	case err != nil:
		err = fmt.Errorf("failed to execute %s: %v", command[0], cmp.Or(errors.Unwrap(err), err))

		// A pasted dash turns a flag into the lock's name.
		return &exit.Error{Status: exitUnavailable, Err: input.Explain(err, r.Name+" "+command[0])}
	case status.Signaled():
		return &exit.Error{Status: 128 + int(status.Signal())}
	}

	if rest := f.minHold - time.Since(taken); rest > 0 {
		select {
		case <-time.After(rest):
		case <-signals:
		case <-l.Lost():
		}
	}

	if status.ExitStatus() != 0 {
		return &exit.Error{Status: status.ExitStatus()}
	}

	return nil
}

// runUnder runs a command while l is held. As with flock and cron, a script without #! is run by /bin/sh.
func runUnder(l lock.Lock, command []string, signals <-chan os.Signal) (syscall.WaitStatus, error) {
	prepare := func(name string, args []string) *exec.Cmd {
		cmd := exec.Command(name, args...)
		if errors.Is(cmd.Err, exec.ErrDot) { // $PATH is the user's choice, as with flock
			cmd.Err = nil
		}

		cmd.Stdin = os.Stdin
		cmd.Stdout = os.Stdout
		cmd.Stderr = os.Stderr
		cmd.Env = append(os.Environ(), "DROVER_LOCK_TOKEN="+strconv.FormatInt(l.Token(), 10))

		return cmd
	}

	cmd := prepare(command[0], command[1:])
	status, err := lock.Run(l, cmd, signals)
	if errors.Is(err, unix.ENOEXEC) {
		return lock.Run(l, prepare("/bin/sh", append([]string{"--", cmd.Path}, command[1:]...)), signals)
	}

	return status, err
}

// acquire waits for the lock. A signal takes the request out of the queue, and becomes the exit status.
func acquire(ctx context.Context, locker lock.Locker, r lock.Request, signals <-chan os.Signal) (l lock.Lock, err error) {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()

	done := make(chan struct{})
	go func() {
		defer close(done)
		l, err = locker.Acquire(waiting, r)
	}()

	select {
	case <-done:
		return l, err
	case s := <-signals:
		cancel()
		<-done
		if err == nil {
			_ = l.Release(ctx) // it expires otherwise
		}
		return nil, &exit.Error{Status: 128 + int(s.(unix.Signal))}
	}
}

// refused returns the exit for a lock that could not be had. A busy lock is silent, or cron would mail each one.
func (f *lockFlags) refused(err error, name string) error {
	if _, isExit := errors.AsType[*exit.Error](err); isExit {
		return err
	}

	refusal := &exit.Error{Status: exitTempFail, Err: fmt.Errorf("lock %q: %w", name, withLockAdvice(err))}
	switch {
	case errors.Is(err, lock.ErrBusy):
		refusal.Status = f.conflict
		if !f.verbose {
			refusal.Err = nil
		}
	case errors.Is(err, lock.ErrNoAgent), errors.Is(err, fs.ErrPermission):
		refusal.Status = exitNoInput
	}

	return refusal
}
