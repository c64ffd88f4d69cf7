package servercmd

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newSlowstartCommand returns `drover slowstart`, which brings a real server back and raises its weight step by step.
func newSlowstartCommand(env *ui.Env) *cobra.Command {
	var s drain.Start
	cmd := &cobra.Command{
		Use:   "slowstart SERVICE SERVER",
		Short: "Bring a real server back, and raise its weight step by step",
		Long: `Bring a real server back, starting with weight 1. Every second the weight rises,
until after --over it reaches --weight, or the server's earlier weight. If you
interrupt the command, or somebody else changes the weight, the server keeps the
weight it has then.

SERVICE and SERVER are as for "drover drain".`,
		Example: "  drover slowstart 192.0.2.10:80 198.51.100.11:80 --weight 100 --over 30s",
		Args:    usage.ExactArgs("SERVICE SERVER", 2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			pooled := inPools(cmd, args[0], args[1])
			s.Service, s.Server, err = operation.ParseServer(args[0], args[1])
			if err != nil && pooled == nil {
				return err
			}

			if s.Weight < 0 || s.Over < 0 {
				return usage.Errorf("--weight and --over: expected 0 or more")
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			if pooled != nil {
				return pooled.slowstart(ctx, ui.NewPrinter(env), s.Weight, s.Over)
			}

			s.Steps = operation.DataPath(cmd, env)
			return runSlowstart(ctx, ui.NewPrinter(env), s)
		},
	}

	cmd.Flags().Int32Var(&s.Weight, "weight", 0, "final weight (default: its last weight)")
	cmd.Flags().Var(units.Duration(&s.Over, 30*time.Second), "over", "time until the final weight; 0s sets it at once")
	return operation.WithReasonFlag(cmd)
}

func runSlowstart(ctx context.Context, out *ui.Printer, s drain.Start) error {
	var at int32
	s.Progress = func(weight, to int32) {
		at = weight
		_ = out.Printf("weight %d of %d\n", weight, to)
	}

	err := s.Run(ctx)
	if errors.Is(err, context.Canceled) {
		return &exit.Error{Status: 1, Err: fmt.Errorf("interrupted: %s stays at weight %d", s.Server, at)}
	}

	return err
}
