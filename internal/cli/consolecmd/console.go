// Package consolecmd implements `drover console`, which runs the web console and manages its logins.
package consolecmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/console"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/director"
)

// Command returns `drover console`, the web console for watching and managing the cluster.
func Command(env *ui.Env) *cobra.Command {
	var o console.Options
	var logging daemonlog.Options
	var listen string
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Watch and manage the cluster in a browser",
		Long: `Serve the cluster's monitor over HTTPS. Run one on each director:
  systemctl enable --now drover-console
  drover console setup

The console needs no privileges. Let it in with this line in the drover block
of keepalived.conf:
  api_user drover-console administer delegate

It uses a self-signed certificate until the files of --cert and --key exist,
and picks up new files without a restart.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			logger, closeLog := daemonlog.Open(env, logging)
			defer closeLog()

			o.Log = logger
			return runConsole(cmd.Context(), env, o, listen)
		},
	}

	flags := cmd.Flags()
	flags.StringVar(&listen, "listen", ":8443", "`ADDRESS:PORT` for browsers")
	flags.BoolVar(&o.OnVIPs, "on-vips", false, "also answer on the VIPs of VRRP, BGP and the services")
	flags.StringVar(&o.Cert, "cert", "/etc/drover/console.crt", "PEM `FILE` with your certificate and its chain")
	flags.StringVar(&o.Key, "key", "/etc/drover/console.key", "PEM `FILE` with its private key")
	flags.StringVar(&o.Logins, "logins", "/etc/drover/logins.conf", "`FILE` that sets up logins by LDAP and Kerberos")
	flags.StringVar(&o.Name, "host-name", "", "`NAME` on the login page (default: the machine's)")
	flags.StringVar(&o.Director, "socket", "", "the director's socket `FILE` (default: see drover api socket)")
	flags.BoolVarP(&logging.Console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&logging.Detail, "log-detail", "D", false, "log details for debugging")
	consoleStateFlag(cmd, &o.State)

	cmd.AddCommand(
		newSetupCommand(env),
		newPasswordCommand(env),
		newShareCommand(env),
		newUnshareCommand(env),
		newCheckLoginCommand(env),
	)

	return cmd
}

func consoleStateFlag(cmd *cobra.Command, state *string) {
	cmd.Flags().StringVar(state, "state", "/var/lib/drover-console", "`FOLDER` with the console's users and audit log")
}

func runConsole(ctx context.Context, env *ui.Env, o console.Options, listen string) (err error) {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return usage.Errorf("--listen %q: expected ADDRESS:PORT or :PORT", listen)
	}

	if o.Name == "" {
		o.Name, _ = os.Hostname() // it is only shown
	}

	o.Proxies = local.ProxyPlaces().FindAll
	if o.Director == "" {
		if o.Director, err = director.RunFile(".sock"); err != nil {
			return err
		}
	}

	ctx, stop := signal.NotifyContext(ctx, unix.SIGINT, unix.SIGTERM)
	defer stop()

	l, err := net.Listen("tcp", listen)
	if errors.Is(err, unix.EADDRINUSE) { // the console has no use without its port, so it fails, and systemd tries again
		return fmt.Errorf("another program listens on %s: stop it, or choose another port with --listen", listen)
	}
	if err != nil {
		return fmt.Errorf("%w: choose another address with --listen", err)
	}
	defer l.Close()

	o.OnVIPs = o.OnVIPs || !l.Addr().(*net.TCPAddr).IP.IsUnspecified() // the user has chosen the address

	c, err := console.Open(o)
	if err != nil {
		return err
	}

	if os.Geteuid() == 0 {
		o.Log.Warn("The console runs as root, but needs no privileges: use drover-console.service")
	}

	daemon.NewSupervisor(env.Getenv).Ready()
	return c.Serve(ctx, l)
}
