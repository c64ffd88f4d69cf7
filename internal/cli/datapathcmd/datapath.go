package datapathcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// newDatapathCommand returns `drover datapath`. It works directly on the kernel's state in this network namespace,
// without a daemon.
func newDatapathCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "datapath",
		Short: "Load, upgrade, unload or show the data path",
		Args:  usage.NoSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newLoadCommand(env), newUpgradeCommand(env), newUnloadCommand(env), newStatusCommand(env),
		newVIPCommand(env))
	return cmd
}

func newLoadCommand(env *ui.Env) *cobra.Command {
	var flags loadFlags
	cmd := &cobra.Command{
		Use:   "load",
		Short: "Attach the data path to network interfaces",
		Long: `Attach the data path to network interfaces of this network namespace. It stays
attached when this command ends, and keeps its services and connections until
"drover datapath unload" or the next boot.

Without --interface, the environment variable DROVER_INTERFACE names the
interfaces, separated by commas or spaces. If it is not set, Drover takes the
interfaces that are up and have a global address: network cards, bonds, bridges,
VLAN, macvlan, veth and tap devices. An interface that appears later, or loses
its hook, is attached by the director, or else by the next ipvsadm command.

Drover attaches at XDP to network cards whose driver has it, and at TC to all
other devices. --hook overrides that, also for an interface that is already
attached. On a virtual device, XDP needs senders that compute their checksums.

A card with VLANs uses TC, because it strips their tags before XDP runs.
--vlan-xdp turns that off on all such cards, and gives their VLANs XDP. It holds
until an unload, or until --vlan-xdp=false.

Attaching or detaching XDP may reset a card's link, and so may turning its LRO
off, which forwarding needs. The command says so first, and waits up to 15
seconds for each link to come back.

If the kernel lacks something that BPF needs, the data path is the kernel's
ip_vs, which needs no interfaces. --data-path chooses by hand. The choice holds
after an unload and a reboot, until you choose again.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			options, err := flags.options()
			if err != nil {
				return err
			}

			warnOfCardNotes(env)
			loaded, err := loadDatapath(env, flags.kind, options)
			if err != nil {
				return err
			}
			return reportLoaded(cmd.Context(), env, loaded)
		},
	}

	flags.addTo(cmd.Flags())
	return cmd
}

func newUnloadCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "unload",
		Short: "Detach the data path, and delete all services and connections",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			host, err := syncdaemon.Here(pins.RunFolder())
			if err != nil {
				return err
			}

			warnOfCardNotes(env)
			if err := errors.Join(host.StopAll(), active.Unload()); err != nil {
				return operation.ExplainNotLoaded(err)
			}
			return ui.NewPrinter(env).Printf("The data path is unloaded.\n")
		},
	}
}

func warnOfCardNotes(env *ui.Env) {
	if path := datapath.DamagedCardNotes(); path != "" {
		fmt.Fprintf(env.Stderr, "drover: warning: %s is damaged; you may delete it.\n"+
			"  An unload leaves LRO off: \"ethtool -K CARD lro on\" turns it on again.\n", path)
	}
}
