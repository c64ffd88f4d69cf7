package deploycmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func newRestoreCommand(env *ui.Env, shared *deployFlags) *cobra.Command {
	var q recipe.Restore
	var to string

	f := change{deployFlags: shared}
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Build the whole site on bare machines, from its backups",
		Long: `Build the site from the backups' second place: files, releases and databases.
The machines must be bare, and no other machine may answer for a VIP. Their
addresses and the VIPs may differ from the old ones.

The machine with the role backup reads the place as root, and writes nothing
there. If that machine is not a database server, the first database server
reads the place instead.

Jobs, mail, alerts and the hourly copy stay on hold, so a drill is harmless.
To start them, run: drover deploy apply --go-live`,
		Example: `  drover deploy restore
  drover deploy restore --to "2026-12-24 14:03" --from /mnt/usb`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := completeRestore(cmd, &q, to); err != nil {
				return err
			}

			return f.execute(cmd, env, func(ctx context.Context, d *host.Dialer, s site.Site, o deploy.Options) (*deploy.Run, error) {
				return deploy.PrepareRestore(ctx, d, s, q, o)
			})
		},
	}

	f.addFlags(cmd)
	f.addUntestedFlag(cmd)
	cmd.Flags().StringVar(&q.From, "from", "", "the backups' `PLACE` (default: that of the line copy)")
	cmd.Flags().StringVar(&to, "to", "", "your local `TIME` to go back to (default: the latest)")
	cmd.Flags().StringVar(&q.Backup, "backup", "", "take the backup with this `ID`, without later changes")

	return cmd
}

// completeRestore checks the flags. An empty value is a mistake: --to "$UNSET" must not restore the latest state.
func completeRestore(cmd *cobra.Command, q *recipe.Restore, to string) (err error) {
	given := cmd.Flags().Changed

	switch {
	case given("to") && given("backup"):
		return usage.Errorf("--to does not go with --backup")
	case given("backup") && !catalog.IsID(q.Backup):
		return usage.Errorf("--backup %q: expected an ID such as 20261220-030000-full-8c1f", q.Backup)
	}

	if given("from") {
		if q.From, err = site.ParsePlace(q.From); err != nil {
			return usage.Errorf("--from: %v", err)
		}
	}

	if given("to") && to != "end" {
		if q.To, err = walltime.ParsePast(to, time.Now()); err != nil {
			return usage.Errorf("--to %v", err)
		}
	}

	return nil
}
