// Package proxycmd implements `drover proxy`, which runs and controls the layer-7 proxy.
package proxycmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/units"
)

// subcommands lists the subcommands of `drover proxy`.
func subcommands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newCertificatesCommand(env),
		newCheckCommand(env),
		newExplainCommand(env),
		newExportCommand(env),
		newImportCommand(env),
		newKeyCommand(env),
		newKeywordsCommand(env),
		newPurgeCommand(env),
		newReloadCommand(env),
		newSitesCommand(env),
		newStatusCommand(env),
		newUpgradeCommand(env),
	}
}

// proxyFlags holds the flags of `drover proxy`.
type proxyFlags struct {
	file, id, name, state string
	listen, user          string
	to                    []string
	console, detail       bool
	checksOnly            bool
	drain, stop           time.Duration
}

// Command returns `drover proxy`, the layer-7 proxy.
func Command(env *ui.Env) *cobra.Command {
	var f proxyFlags
	cmd := &cobra.Command{
		Use:   "proxy",
		Short: "Dispatch HTTP and HTTPS requests by host, path or cookie",
		Long: `Serve the site and pool blocks of a keepalived.conf. With --listen and --to, it
needs no file, and sends all requests to the given servers in turn. The proxy
needs neither root nor a director, and stays in the foreground. If root starts
it, it becomes the user nobody, and a helper opens what the file names.

SIGHUP reloads the file and the certificates. If any of it can't be used,
nothing changes. SIGUSR2 hands over to the installed program, as "drover proxy
upgrade" does. SIGTERM lets the requests in progress finish, and ends the proxy.
SIGUSR1 reopens the access log.

Exit status: 0 after SIGTERM or an upgrade, 1 on an error, 2 for wrong usage or
a configuration that can't be used.`,
		Example: `  drover proxy -f /etc/keepalived/keepalived.conf
  drover proxy --listen 127.0.0.1:8080 --to 127.0.0.1:9001,127.0.0.1:9002`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			usesFile := cmd.Flags().Changed("use-file") || f.checksOnly
			isQuick := f.listen != "" || f.to != nil
			if usesFile && isQuick {
				return usage.Errorf("expected either -f FILE, or --listen with --to")
			}
			return runProxy(cmd.Context(), env, &f)
		},
	}

	flags := cmd.Flags()
	flags.StringVarP(&f.file, "use-file", "f", conffile.Director, "configuration file")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringVar(&f.listen, "listen", "", "serve at `[HOST:]PORT`, without a file")
	flags.StringSliceVar(&f.to, "to", nil, "the servers for --listen: `HOST:PORT,...`")
	flags.BoolVar(&f.checksOnly, "checks-only", false,
		"serve no site: only check the servers, and answer HAProxy at agent_check")
	flags.StringVar(&f.name, "name", "", "name by which commands find this proxy (default: from its file or address)")
	flags.StringVar(&f.state, "state", "", "`FOLDER` for overrides, certificates and the audit (default: below $STATE_DIRECTORY, /var/lib/drover or ~/.local/state)")
	flags.StringVar(&f.user, "user", "", "the `USER` that reads requests if root starts the proxy (default: nobody)")
	flags.Var(units.Duration(&f.drain, time.Hour), "drain-timeout",
		"how long requests and WebSockets may go on after an upgrade")
	flags.Var(units.Duration(&f.stop, 10*time.Second), "stop-timeout", "how long requests may go on after SIGTERM")
	flags.BoolVarP(&f.console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&f.detail, "log-detail", "D", false, "log details for debugging")
	cmd.AddCommand(subcommands(env)...)

	return cmd
}
