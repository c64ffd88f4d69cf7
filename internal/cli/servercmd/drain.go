package servercmd

import (
	"context"
	"errors"
	"fmt"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newDrainCommand returns `drover drain`, which takes a real server out of service without breaking its connections.
func newDrainCommand(env *ui.Env) *cobra.Command {
	var c drain.Config
	cmd := &cobra.Command{
		Use:   "drain SERVICE SERVER",
		Short: "Take a real server out of service without breaking connections",
		Long: `Take a real server out of service without breaking its connections. It gets no
new connections, and the command waits until the open ones have ended.
Persistent clients stay with the server until their last connection has ended.

With --deadline, the connections that are still open then are reset. If you
interrupt the command, the server still gets no new connections: run the command
again to go on waiting, or bring the server back with "drover slowstart".

SERVICE is tcp/VIP:PORT, udp/VIP:PORT, sctp/VIP:PORT, mark/N or mark6/N;
VIP:PORT alone means TCP. SERVER is RIP:PORT.

SERVICE may also be a pool of a proxy. The command then waits for the server's
requests, and in a pool with a cookie for a minute without one. After that, or
at the deadline, clients with its cookie move too. No request is reset.

Exit status: 0 when no connection is left, 1 if some are, or on an error, 2 for
wrong usage.`,
		Example: "  drover drain 192.0.2.10:80 198.51.100.11:80 --deadline 60s",
		Args:    usage.ExactArgs("SERVICE SERVER", 2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			pooled := inPools(cmd, args[0], args[1])
			c.Service, c.Server, err = operation.ParseServer(args[0], args[1])
			if err != nil && pooled == nil {
				return err
			}

			if c.Deadline < 0 {
				return usage.Errorf("--deadline %v: expected a positive time, such as 60s", c.Deadline)
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			if pooled != nil {
				return pooled.drain(ctx, ui.NewPrinter(env), c.Deadline, c.Last)
			}

			c.Steps = operation.DataPath(cmd, env)
			return runDrain(ctx, ui.NewPrinter(env), c)
		},
	}

	cmd.Flags().Var(units.Duration(&c.Deadline, 0), "deadline",
		"reset the connections still open after this time (default: wait for them)")
	cmd.Flags().BoolVar(&c.Last, "last", false,
		"drain it even if it is the last server; the service then refuses new connections")
	return operation.WithReasonFlag(cmd)
}

func runDrain(ctx context.Context, out *ui.Printer, c drain.Config) error {
	c.Progress = func(left int) {
		_ = out.Printf("%d left\n", left) // the drain goes on even if stdout fails
	}

	result, err := drain.Run(ctx, c)
	if errors.Is(err, context.Canceled) {
		return &exit.Error{
			Status: 1,
			Err: fmt.Errorf("interrupted, %d connections left: %s still gets no new connections of %s",
				result.Left, c.Server, c.Service),
		}
	}

	if operation.RefusalOf(err).Code == api.CodeLastServer {
		return fmt.Errorf(`%w; use --last to drain it anyway`, err)
	}
	if err != nil {
		return err
	}

	if result.Reset > 0 {
		if err := out.Printf("%d reset at the deadline\n", result.Reset); err != nil {
			return err
		}
	}

	if result.Left > 0 {
		return fmt.Errorf("%d are still there: their clients do not answer; they are reset when they do", result.Left)
	}

	return out.Printf("%s is drained of %s\n", c.Server, c.Service)
}
