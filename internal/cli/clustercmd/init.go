package clustercmd

import (
	"cmp"
	"net"
	"net/netip"
	"os/signal"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
)

func newInitCommand(env *ui.Env) *cobra.Command {
	var f newcomerFlags
	var roleList string
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Found a cluster on this director",
		Long: `Found a cluster with this director as its first machine, and print the command
that joins a server. It adds the block cluster { } to drover.conf, and starts or
reloads the agent. Traffic is not disturbed.`,
		Example: "  drover cluster init --address 192.0.2.1",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			roles, err := cluster.ParseRoles(roleList)
			if err != nil {
				return usage.Errorf("--role: %v", err)
			}

			n, err := f.newcomer(ctx, env, onlyAddress)
			if err != nil {
				return err
			}

			undo, err := n.Found(roles)
			if err != nil {
				return err
			}

			s, err := startMember(ctx, &f.agent, n.Folder, undo)
			if err != nil {
				return err
			}
			defer s.Close()

			if err := ui.NewPrinter(env).Printf("%s has founded a cluster, as %s.\n\n", n.Name, s.Self().ID); err != nil {
				return err
			}

			if err := printToken(ctx, env, s, []cluster.Role{cluster.Server}, time.Hour, false); err != nil {
				return err
			}

			return ui.NewPrinter(env).Printf("\nFor more machines: drover cluster token --role director|server|database|witness\n")
		},
	}

	f.add(cmd, "its only one")
	cmd.Flags().StringVar(&roleList, "role", "director", "this machine's `ROLES`, such as director,server")
	return cmd
}

// onlyAddress returns this machine's address if it has one. Among several, it can't tell a VIP from the machine's own.
func onlyAddress() (netip.Addr, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return netip.Addr{}, err
	}

	var found []string
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			found = append(found, p.Addr().String())
		}
	}

	if len(found) != 1 {
		return netip.Addr{}, usage.Errorf("expected --address with this machine's own address, not a VIP; it has: %s",
			cmp.Or(strings.Join(found, " "), "none"))
	}

	return netip.ParseAddr(found[0])
}
