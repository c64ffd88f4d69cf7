package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lvs"
)

// newLabCommand returns `drover lab`, which builds a small cluster in network namespaces on this machine.
func newLabCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lab",
		Short: "Build a small cluster in network namespaces and try it",
		Args:  usage.NoSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(
		newUpCommand(env),
		newDownCommand(env),
		newStatusCommand(env),
		newExecCommand(env),
		newCurlCommand(env),
		newStopCommand(),
		newStartCommand(),
		newServeCommand(),
	)
	cmd.AddCommand(
		newConsoleCommand(env),
		newRelayCommand(),
		newRebootCommand(),
		newVisitCommand(),
		newBreakCommand(env),
		newMendCommand(env),
	)
	return cmd
}

// labError makes lab.ErrConfig exit with status 2.
func labError(err error) error {
	if errors.Is(err, lab.ErrConfig) {
		return &exit.Error{Status: 2, Err: err}
	}
	return err
}

func nameFlag(cmd *cobra.Command, name *string) {
	cmd.Flags().StringVar(name, "name", "lab", "name of the lab")
}

func newUpCommand(env *ui.Env) *cobra.Command {
	var cfg lab.Config
	var mode, layout, family, server, file string
	var site lampFlags
	cmd := &cobra.Command{
		Use:   "up",
		Short: "Build a lab: client, router, director and three real servers",
		Long: `Build a lab: client, router, director and three real servers, each in a network
namespace of its own.

Layouts of mode dr:
  router         client -- router -- network of the director and the servers
                 (default)
  one-arm        client, director and servers on one network
  two-interface  clients reach the director's eth0, the servers are at its eth1
Layouts of mode nat:
  gateway        client -- router -- director -- servers on a second network
                 (default)
  one-arm        client, director and servers on one network
Layouts of mode tun:
  remote         client -- router -- director; the router leads to the servers,
                 which are on a third network (default)
  router         as in mode dr
Layouts of mode fnat, which is FULLNAT:
  remote (default), router and one-arm, as above

The lab starts without virtual services. Add them as on any director:
  drover lab exec director -- ipvsadm -A -t 192.0.2.100:80 -s rr
Or give the lab a keepalived.conf with --config. Its director then runs "drover
director" with this file, which also sets the default of --mode. With
--services, the lab writes that file itself: a service on port 80 with health
checks, in which "drover lab break" makes common mistakes.

With --directors 2, the lab has director1 and director2. Both run "drover
director", and share the VIPs by VRRP, and with NAT also the servers' gateway
address. Lines of the file that begin with "@director1" or "@director2" apply
only to that director. If the file has a vrrp_instance, the lab adds none.

With --console, the lab has two directors with services, agents on the servers
and some traffic. Each director has a console, which a browser on this machine
reaches at the address that is printed. It also works with --config or --lamp.

With --lamp, the nodes are Debian machines, and the lab sets up the site of the
guide on them: two directors, Apache or nginx, PHP, MariaDB, DNS, file sync and
backups. The first time, it downloads Debian into ~/.cache/drover/roots.
"lab stop" cuts the power of such a machine, and "lab start" boots it; "reboot"
works too. A browser on this machine reaches the shop through the VIP at the
address that is printed. With --app wordpress, it reaches Debian's WordPress.

With --bare, the servers are Debian machines with nothing but SSH, for "drover
deploy". The client has Drover, and root there can log in to them. Their apt
installs from a repository on their own disks.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := site.check(cmd); err != nil {
				return err
			}

			if site.wanted || site.Bare {
				return site.up(env, cmd, cfg, server)
			}
			if cfg.Console && !cmd.Flags().Changed("directors") {
				cfg.Directors = len(lab.Directors)
			}

			if file != "" {
				if err := labFromConfig(&cfg, file, &mode, cmd.Flags().Changed("mode")); err != nil {
					return err
				}
			}

			cfg.Mode = lab.Mode(mode)
			cfg.Layout = lab.Layout(layout)
			cfg.Family = lab.Family(family)
			cfg.Server = lab.Server(server)

			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()

			l, err := lab.Up(ctx, cfg)
			if errors.Is(err, context.Canceled) {
				return fmt.Errorf("interrupted, the lab is removed again: %w", err)
			}
			if err != nil {
				return labError(err)
			}

			return errors.Join(l.Status().Draw(env.Stdout), printConsoles(ctx, env, l, "\n"))
		},
	}

	nameFlag(cmd, &cfg.Name)
	cmd.Flags().StringVar(&mode, "mode", "dr", "forwarding: dr, nat, tun or fnat")
	cmd.Flags().StringVar(&layout, "layout", "",
		"how the nodes are connected (default router for dr, gateway for nat, remote for tun)")
	cmd.Flags().StringVar(&family, "family", "both", "addresses: v4, v6 or both")
	cmd.Flags().IntVar(&cfg.MTU, "mtu", 1500, "MTU of the links, up to 9000 bytes")
	cmd.Flags().StringVar(&server, "server", "drover",
		"program on the real servers: drover or nginx; with --lamp, apache or nginx")
	cmd.Flags().StringVar(&file, "config", "", "keepalived.conf for the director")
	cmd.Flags().BoolVar(&cfg.Services, "services", false, "run the director with a service on port 80 and health checks")
	cmd.Flags().IntVar(&cfg.Directors, "directors", 1, "number of directors: 1, or 2 that share the VIPs")
	cmd.Flags().BoolVar(&cfg.Console, "console", false, "add the monitor for your browser, agents and some traffic")
	site.add(cmd)

	return cmd
}

// labFromConfig makes a lab run a keepalived.conf. Unless --mode was given, the mode follows the file's first real
// server.
func labFromConfig(cfg *lab.Config, file string, mode *string, asked bool) error {
	path, err := filepath.Abs(file)
	if err != nil {
		return err
	}

	var options config.Options
	if cfg.Directors > 1 {
		options.ID = lab.Directors[0]
	}

	c, _, err := parts.Load(path, options)
	if err != nil {
		return &exit.Error{Status: 2, Err: err}
	}

	cfg.Keepalived = path
	cfg.OwnVRRP = cfg.Directors > 1 && len(c.VRRP.Instances) > 0

	for i := range c.VirtualServers {
		if servers := c.VirtualServers[i].RealServers; len(servers) > 0 && !asked {
			*mode = labModes[servers[0].Destination.Forwarding]
			break
		}
	}

	return nil
}

// labModes maps a forwarding method to the lab's mode.
var labModes = map[lvs.Forwarding]string{
	lvs.DirectRoute: string(lab.DR),
	lvs.Masquerade:  string(lab.NAT),
	lvs.Tunnel:      string(lab.TUN),
	lvs.FullNAT:     string(lab.FNAT),
}

func newDownCommand(env *ui.Env) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "down",
		Short: "Remove a lab and everything that belongs to it",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			l, err := lab.Open(name)
			if errors.Is(err, lab.ErrNotUp) {
				fmt.Fprintln(env.Stdout, err)
				return nil
			}
			if err != nil {
				return labError(err)
			}

			return l.Down()
		},
	}

	nameFlag(cmd, &name)
	return cmd
}

func newStatusCommand(env *ui.Env) *cobra.Command {
	var name string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show a lab: networks, addresses, MACs, processes",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			l, err := lab.Open(name)
			if err != nil {
				return labError(err)
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, l.Status())
			}

			return l.Status().Draw(env.Stdout)
		},
	}

	nameFlag(cmd, &name)
	return ui.WithJSONFlag(cmd, &asJSON)
}

// newServeCommand returns the hidden command that `lab up` runs on the real servers.
func newServeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "serve NAME [ADDRESS:PORT...]",
		Hidden: true,
		RunE:   func(_ *cobra.Command, args []string) error { return labError(lab.ServeCommand(args)) },
	}
}

// untilInterrupted returns a context that a signal ends. It catches SIGPIPE too, so that a closed pipe doesn't leave a
// lab behind.
func untilInterrupted() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
}
