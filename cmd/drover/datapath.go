package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/pins"
	"github.com/drover-lvs/drover/internal/syncdaemon"
)

// newDatapathCommand is `drover datapath`: the XDP program of this network namespace. It works on the
// kernel's state directly, with no daemon.
func newDatapathCommand(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "datapath",
		Short: "Load, upgrade, unload or show the XDP data path",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usageError("unknown command %q for datapath", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newDatapathLoad(env), newDatapathUpgrade(env), newDatapathUnload(env), newDatapathStatus(env),
		newDatapathVIP(env))
	return cmd
}

func newDatapathLoad(env *environment) *cobra.Command {
	var options datapath.Options
	cmd := &cobra.Command{
		Use:   "load",
		Short: "Attach the data path to network interfaces",
		Long: `Attach the data path to network interfaces of this network namespace. It stays
attached when this command ends, and keeps its services and connections until
"drover datapath unload" or the next boot.

Without --interface, the environment variable DROVER_INTERFACE names the
interfaces, separated by commas or spaces. If it is not set, Drover takes the
interfaces that are up and have a global address: network cards, bonds, bridges,
VLAN and veth devices.

The data path uses native mode on network cards whose driver supports XDP, and
the slower generic mode elsewhere.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if options.Generic && options.Native {
				return usageError("--generic and --native: expected only one of them")
			}
			loaded, err := datapath.Load(options)
			if err != nil {
				return err
			}
			out := newPrinter(env)
			for _, warning := range loaded.Warnings {
				fmt.Fprintf(env.stderr, "drover: warning: %s\n", warning)
			}
			warnBypassed(cmd.Context(), env.stderr)
			verb := "is attached to"
			if loaded.Already {
				verb = "was already attached to"
			}
			return out.printf("The data path %s %s.\n", verb, interfaceNames(loaded.Interfaces))
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVarP(&options.Interfaces, "interface", "i", nil, "interface to attach to; may be repeated")
	flags.Uint32Var(&options.Connections, "connections", 0, "capacity of the connection table (default 1,048,576)")
	flags.BoolVar(&options.Generic, "generic", false, "use the slower generic mode on all interfaces")
	flags.BoolVar(&options.Native, "native", false, "use native mode also on veth devices; the peer device needs GRO, and must compute checksums")
	return cmd
}

func newDatapathUnload(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "unload",
		Short: "Detach the data path, and delete all services and connections",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			host, err := syncdaemon.Here(pins.RunFolder())
			if err != nil {
				return err
			}
			if err := errors.Join(host.StopAll(), datapath.Unload()); err != nil {
				return notLoaded(err)
			}
			return newPrinter(env).printf("The data path is unloaded.\n")
		},
	}
}

// notLoaded adds to datapath.ErrNotLoaded what to do about it.
func notLoaded(err error) error {
	if errors.Is(err, datapath.ErrNotLoaded) {
		return fmt.Errorf(`%w in this network namespace ("drover datapath load" does it)`, err)
	}
	return err
}

// interfaceNames gives "eth0 (native), eth1 (generic)".
func interfaceNames(interfaces []datapath.Interface) string {
	var names []string
	for _, i := range interfaces {
		names = append(names, fmt.Sprintf("%s (%s)", i.Name, i.Mode))
	}
	return strings.Join(names, ", ")
}
