package deploycmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

func newRebootCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	f := change{deployFlags: shared}
	cmd := &cobra.Command{
		Use:   "reboot [MACHINE...]",
		Short: "Update and reboot the machines in turn",
		Long: `Install Debian's updates and reboot, on one machine at a time. Each first hands
over the database and the VIPs, and gives its connections 30 seconds to end.
The next follows only when all machines are in service again. Updates keep
your configuration files, remove only old kernels, and are not undone.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			prepare := func(ctx context.Context, d *host.Dialer, s site.Site, o deploy.Options) (*deploy.Run, error) {
				return deploy.PrepareReboot(ctx, d, s, args, o)
			}
			return f.execute(cmd, env, prepare)
		},
	}

	f.addFlags(cmd)
	return cmd
}

func newRotateCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	f := change{deployFlags: shared}
	var what recipe.Rotation
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the site's passwords and keys",
		Long: `Replace the cluster's secrets and its CA, the keys for file sync and for the
backups' store, and each app's password for the database. The site serves
meanwhile. If a run is cut short, old values may still work: run it again.

The new password replaces the old one in the app's files and releases: all PHP
files, and others up to 256 KiB. Give it to other programs yourself. With app
existing, that password stays.

--salts ends all logins to WordPress. Plugins that have encrypted a setting with
the salts, such as a mail password, need that setting again.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			prepare := func(ctx context.Context, d *host.Dialer, s site.Site, o deploy.Options) (*deploy.Run, error) {
				return deploy.PrepareRotate(ctx, d, s, what, o)
			}
			return f.execute(cmd, env, prepare)
		},
	}

	f.addFlags(cmd)
	cmd.Flags().BoolVar(&what.KeepAppPasswords, "keep-app-passwords", false, "leave the apps' passwords for the database alone")
	cmd.Flags().BoolVar(&what.Salts, "salts", false, "also replace WordPress's salts")
	return cmd
}

func newTestAlertsCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	f := change{deployFlags: shared}
	return &cobra.Command{
		Use:   "test-alerts",
		Short: "Have each director send a test alert",
		Args:  usage.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return f.execute(cmd, env, deploy.PrepareTestAlerts) },
	}
}

func newRemoveCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	f := change{deployFlags: shared, destroys: true}
	cmd := &cobra.Command{
		Use:   "remove",
		Short: "Take the site down, and keep its data",
		Long: `Stop the directors, web servers, databases and jobs for good. Remove the VIPs,
the cluster, and the keys with which the machines log in to each other.

Files, databases, backups and packages stay, and the command says where.
Reinstall a machine before you deploy to it again.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.execute(cmd, env, deploy.PrepareRemove) },
	}

	f.addFlags(cmd)
	return cmd
}
