package clustercmd

import (
	"errors"
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
)

func newMoveCommand(env *ui.Env) *cobra.Command {
	var request member.MoveRequest
	cmd := &cobra.Command{
		Use:   "move",
		Short: "Tell the cluster this machine's new address",
		Long: `Run this on a machine that has got another address. It keeps its name, its keys
and its roles. A copy of a machine that still runs is refused.

If most voters have moved, begin on one director with --force, which recovers
the cluster there. Then run it on the others with --director.`,
		Args: usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			client, err := local.Agent()
			if err != nil {
				return err
			}

			old := s.Self().Address.Addr()
			now := netip.Addr{}
			if err := client.Call(cmd.Context(), member.MoveRoute, request, &now); err != nil {
				return err
			}

			text := s.Self().Name + " is at " + now.String() + " in the cluster."
			if now != old {
				text += " Replace " + old.String() + " in each drover.conf and keepalived.conf too, or in site.conf."
			}
			if s.Roster().Paused {
				text += " The cluster is paused until: drover cluster resume"
			}

			return ui.NewPrinter(env).Paragraph(ui.Plain, text, "")
		}),
	}

	cmd.Flags().Func("address", "the new `ADDRESS` (default: the address that leads to the other machines)", addressInto(&request.Address))
	cmd.Flags().Func("director", "the new `ADDRESS` of a director that has moved too", addressInto(&request.Director))
	cmd.Flags().BoolVar(&request.Force, "force", false, "without a quorum, recover the cluster here")

	return cmd
}

func addressInto(a *netip.Addr) func(string) error {
	return func(text string) (err error) {
		if *a, err = netip.ParseAddr(text); err != nil {
			return errors.New("expected an IP address")
		}
		return nil
	}
}
