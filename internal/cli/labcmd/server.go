package labcmd

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
)

// newStopCommand returns `drover lab stop`, which stops the program of a lab's real server or director, to simulate a
// failure.
func newStopCommand() *cobra.Command {
	return labServerCommand("stop NODE", "Stop the program of a real server or a director", (*lab.Lab).StopServer)
}

// newStartCommand returns `drover lab start`, which starts the program of a lab's real server or director again.
func newStartCommand() *cobra.Command {
	return labServerCommand("start NODE", "Start the program of a real server or a director again", startNode)
}

func startNode(l *lab.Lab, ctx context.Context, node string) error {
	if err := l.StartServer(ctx, node); err != nil || l.Config.LAMP == nil {
		return err
	}
	return l.AwaitBoot(ctx, node)
}

// newRebootCommand returns the hidden command that a lab's Debian machine runs when it has shut down for a reboot.
func newRebootCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "reboot NAME NODE PID",
		Hidden: true,
		Args:   usage.ExactArgs("NAME NODE PID", 3),
		RunE: func(cmd *cobra.Command, args []string) error {
			pid, err := strconv.Atoi(args[2])
			if err != nil {
				return usage.Errorf("PID %q: expected a number", args[2])
			}

			l, err := lab.Open(args[0])
			if err != nil {
				return labError(err)
			}

			return labError(l.Reboot(cmd.Context(), args[1], pid))
		},
	}
}

func labServerCommand(use, short string, change func(*lab.Lab, context.Context, string) error) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  usage.ExactArgs("NODE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := lab.Open(name)
			if err != nil {
				return labError(err)
			}
			return labError(change(l, cmd.Context(), args[0]))
		},
	}

	nameFlag(cmd, &name)
	return cmd
}
