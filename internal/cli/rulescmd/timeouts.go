package rulescmd

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/lvs"
)

// newTimeoutsCommand returns `drover timeouts`, which manages the idle timeouts of a single service's connections.
func newTimeoutsCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "timeouts",
		Short: "Set timeouts for one service",
		Long: `Set timeouts for one service; "ipvsadm --set" sets those of all services.
SERVICE is tcp/VIP:PORT, udp/VIP:PORT, mark/N or mark6/N. The timeouts stay when
you edit the service or its servers, and go when you delete the service. The
timeouts of SCTP are fixed, also in a service of a mark.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newTimeoutsList(env), newTimeoutsSet(env), newTimeoutsUnset(env))
	return cmd
}

func newTimeoutsSet(env *ui.Env) *cobra.Command {
	given := rules.TimeoutFlags{}
	cmd := &cobra.Command{
		Use:   "set SERVICE --STATE TIME ...",
		Short: "Set some timeouts of a service; the others stay as they are",
		Args:  usage.ExactArgs("SERVICE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := operation.ParseService(args[0])
			if err != nil {
				return err
			}

			request, err := given.Request(key)
			if err != nil {
				return operation.WithExitStatus(err)
			}

			own, err := operation.Call(cmd, env, api.SetTimeouts, request)
			if err != nil {
				return err
			}

			return printOwnTimeouts(ui.NewPrinter(env), key, own)
		},
	}

	given.AddTo(cmd.Flags())
	return operation.WithReasonFlag(cmd)
}

func newTimeoutsUnset(env *ui.Env) *cobra.Command {
	return operation.WithReasonFlag(&cobra.Command{
		Use:   "unset SERVICE [STATE ...]",
		Short: "Remove a service's own timeouts, so that the general ones apply",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || slices.Contains(args, "") {
				return usage.Errorf("drover timeouts unset: expected SERVICE [STATE ...]")
			}

			key, err := operation.ParseService(args[0])
			if err != nil {
				return err
			}

			own, err := operation.Call(cmd, env, api.UnsetTimeouts, rules.TimeoutChoice{
				ServiceName: rules.ServiceName{Service: key.Text()},
				Names:       args[1:],
			})
			if err != nil {
				return err
			}

			return printOwnTimeouts(ui.NewPrinter(env), key, own)
		},
	})
}

func printOwnTimeouts(out *ui.Printer, key lvs.ServiceKey, own []rules.Timeout) error {
	return out.Printf("%s %s\n", key.Text(), cmp.Or(rules.FormatTimeouts(own), "now has the general timeouts"))
}
