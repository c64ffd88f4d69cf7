package deploycmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const siteUsage = "the `NAME` of a site block (default: the main app)"

func newReleaseCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	var want deploy.Release
	f := &change{deployFlags: shared}
	cmd := releaseCommand(env, f, &want)
	cmd.Use = "release FOLDER"
	cmd.Short = "Put new code live on all servers"

	cmd.Long = `Upload FOLDER without .git and what "exclude" names, and run "build". If there
is a line "migrate", take a backup and run it. Each server then tries the first
page of the new code. If that works, they all switch. If the proof fails, the
old code comes back. Five releases are kept.

PHP can't change a release. The paths in "writable" lines stay shared between
releases and servers, and the command names your files there that differ. It
refuses if other shared files would be lost, or are newer than yours; logs and
the caches of WordPress, Laravel and Symfony don't count.`

	cmd.Args = cobra.MatchAll(usage.ExactArgs("FOLDER", 1), func(_ *cobra.Command, args []string) error {
		want.Folder = args[0]
		if want.Folder == "" {
			return usage.Errorf("expected the name of a folder, got an empty one")
		}
		return nil
	})

	cmd.Flags().BoolVar(&want.DropFiles, "drop-files", false, "go on although the site has files or changes that FOLDER lacks")
	f.addRevertFlag(cmd)
	return cmd
}

func newRollbackCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	cmd := releaseCommand(env, &change{deployFlags: shared}, new(deploy.Release))
	cmd.Use = "rollback"
	cmd.Short = "Go back to the code of the release before"
	cmd.Args = usage.NoArgs
	cmd.Long = `Try the release before the current one, and switch all servers to it. Only the
code goes back: the database and the writable files stay as they are.`

	return cmd
}

func releaseCommand(env *ui.Env, f *change, want *deploy.Release) *cobra.Command {
	cmd := &cobra.Command{RunE: func(cmd *cobra.Command, _ []string) error {
		prepare := func(ctx context.Context, d *host.Dialer, s site.Site, o deploy.Options) (*deploy.Run, error) {
			return deploy.PrepareRelease(ctx, d, s, *want, o)
		}
		return f.execute(cmd, env, prepare)
	}}

	f.addFlags(cmd)
	cmd.Flags().StringVar(&want.Site, "site", "", siteUsage)
	return cmd
}
