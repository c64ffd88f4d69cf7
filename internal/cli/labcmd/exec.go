package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
)

func newExecCommand(env *ui.Env) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "exec NODE -- COMMAND [ARGUMENT...]",
		Short: "Run a command on a node",
		Example: `  drover lab exec director -- ipvsadm -A -t 192.0.2.100:80 -s rr
  drover lab exec client -- curl http://192.0.2.100/
  drover lab exec rs1 -- ip address`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(withoutDashes(args)) < 2 {
				return usage.Errorf("lab exec: expected NODE -- COMMAND, such as director -- ipvsadm -Ln")
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			args = withoutDashes(args)
			l, err := lab.Open(name)
			if err != nil {
				return labError(err)
			}
			return labExec(env, l, args[0], args[1:])
		},
	}

	nameFlag(cmd, &name)
	cmd.Flags().SetInterspersed(false) // flags after the node are the command's
	return cmd
}

// withoutDashes drops the "--" between the node and the command.
func withoutDashes(args []string) []string {
	if len(args) > 1 && args[1] == "--" {
		return slices.Delete(slices.Clone(args), 1, 2)
	}
	return args
}

// labExec runs a command in a node as if it were run here: same terminal, same exit status.
func labExec(env *ui.Env, l *lab.Lab, node string, args []string) error {
	// Ctrl-C reaches the command too, so let it decide whether to ended.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt, syscall.SIGQUIT)
	defer signal.Stop(interrupts)

	cmd := l.CommandOn(context.Background(), node, args...)
	cmd.Stdin = env.Stdin
	cmd.Stdout = env.Stdout
	cmd.Stderr = env.Stderr

	err := l.Start(node, cmd)
	if err == nil {
		err = cmd.Wait()
	}

	ended := (*exec.ExitError)(nil)
	switch {
	case errors.As(err, &ended):
		status := ended.Sys().(syscall.WaitStatus)
		if status.Signaled() {
			return &exit.Error{Status: 128 + int(status.Signal())} // as a shell does
		}
		return &exit.Error{Status: status.ExitStatus()}
	case errors.Is(err, exec.ErrNotFound):
		return &exit.Error{Status: 127, Err: fmt.Errorf("%s: command not found", args[0])}
	}

	return labError(err)
}
