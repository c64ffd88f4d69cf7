package mariadbcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/progress"
)

func (m *mariadbCommands) initCommand() *cobra.Command {
	var o mariadb.InitOptions
	var accounts bool
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Set this server up as the primary or as a replica",
		Long: `Write the server's settings, restart it, and create Drover's accounts. Begin
with init --primary on one server, copy its secret file to the others, then run
init on each. An empty server gets a copy of the primary. A running replica
keeps its data.

On a server with data, init only shows what it would change until you add --yes.
If init fails, it restores the old settings.`,
		Args: usage.NoArgs,
		RunE: m.run(func(ctx context.Context, meter *progress.Meter) error {
			if accounts {
				return m.initAccounts(ctx)
			}

			o.Notify = m.notify

			plan, err := mariadb.Init(ctx, m.config, o, meter)
			m.flavor = cmp.Or(plan.Flavor, m.flavor)
			if err != nil && plan.Rescued != "" {
				return fmt.Errorf("%w (this server's old data is in %s)", err, plan.Rescued)
			}
			if err != nil {
				return err
			}

			render := func(g *mariadbPage) { g.plan(&plan, &m.config) }
			if err := m.print(plan, render); err != nil || plan.Done || o.DryRun {
				return err
			}

			return errors.New("this server has data, so nothing was changed: add --yes to go ahead")
		}),
	}

	cmd.Flags().BoolVar(&o.Primary, "primary", false, "make this server the first primary")
	cmd.Flags().BoolVar(&o.Clone, "clone", false, "dump this server's data to a file, then copy the primary's")
	cmd.Flags().BoolVarP(&o.Yes, "yes", "y", false, "go ahead on a server that has data")
	cmd.Flags().BoolVarP(&o.DryRun, "dry-run", "n", false, "only show what would change")
	cmd.Flags().BoolVar(&accounts, "accounts", false, "only let the servers log in, after an address has changed")

	for _, other := range []string{"primary", "clone", "dry-run"} {
		cmd.MarkFlagsMutuallyExclusive("accounts", other)
	}

	return cmd
}

func (m *mariadbCommands) initAccounts(ctx context.Context) error {
	c, err := mariadb.Open(m.config, nil)
	if err != nil {
		return err
	}
	defer c.Close()

	if err := c.CreateAccounts(ctx); err != nil {
		return err
	}

	return m.print(m.config.Members, func(g *mariadbPage) {
		g.paragraphf(ui.Plain, "All servers of drover.conf may log in here.")
	})
}

func (g *mariadbPage) plan(plan *mariadb.Plan, c *mariadb.Config) {
	role := "a replica of " + plan.Primary
	if plan.Primary == plan.Server {
		role = "the primary"
	}

	for _, w := range plan.Warnings {
		g.paragraphf(ui.Yellow, "%s", w)
	}

	if !plan.Done {
		g.paragraphf(ui.Plain, "init would create Drover's accounts and make %s %s.", plan.Server, role)
		if plan.Clone {
			g.paragraphf(ui.Plain, "It would replace all data and accounts with those of %s.", plan.Primary)
		}

		for _, note := range plan.Notes {
			g.paragraphf(ui.Yellow, "%s", note)
		}

		if len(plan.Changes) > 0 {
			g.paragraphf(ui.Plain, "It would write %s and restart %s:", c.SettingsFile, plan.Flavor)

			rows := [][]ui.Cell{ui.Header("setting", "now", "then")}
			for _, change := range plan.Changes {
				rows = append(rows, []ui.Cell{
					{Text: optionName(change.Name)},
					{Text: cmp.Or(change.From, "-")},
					{Text: change.To},
				})
			}

			g.table(rows)
		}

		return
	}

	if len(plan.Changes) > 0 {
		g.paragraphf(ui.Plain, "Wrote %s and restarted %s.", c.SettingsFile, plan.Flavor)
	}
	if plan.Rescued != "" {
		g.paragraphf(ui.Yellow, "Saved the old data of %s in %s", plan.Server, plan.Rescued)
	}

	g.paragraphf(ui.Green, "%s is %s.", plan.Server, role)

	if plan.Primary == plan.Server && c.SharesSecret() {
		g.paragraphf(ui.Plain, "Run init on each new server. The cluster brings the secrets.")
	} else if plan.Primary == plan.Server {
		g.paragraphf(ui.Plain, "Copy %s to each new server, and run init there.", c.SecretFile)
		g.paragraphf(ui.Plain, "Copy %s to the directors.", c.CheckFile())
	}
}

// optionName returns a MariaDB variable's name as option files usually spell it: with dashes for skip_slave_start and
// slave_skip_errors, and unchanged otherwise.
func optionName(name string) string {
	if name == "skip_slave_start" || name == "slave_skip_errors" {
		return strings.ReplaceAll(name, "_", "-")
	}
	return name
}

func (m *mariadbCommands) rejoinCommand() *cobra.Command {
	var clone bool
	cmd := &cobra.Command{
		Use:   "rejoin",
		Short: "Make this server a replica again",
		Long: `Make this server a replica of the primary, after a failover or when replication
has stopped. If it has transactions that the primary lacks, rejoin saves them in
a file, then replaces all its data with a copy of the primary's. The copy goes
to rescue_folder first. If this is the only replica, the primary commits alone
from the end of the copy until this server has caught up.

An old primary whose commits still wait for a replica is killed and restarted,
so that no client is told that they succeeded.`,
		Args: usage.NoArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
			j, err := c.Rejoin(ctx, clone)
			if err != nil && j.Rescued != "" {
				return fmt.Errorf("%w (this server's own rows are in %s)", err, j.Rescued)
			}
			if err != nil {
				return err
			}

			return m.print(j, func(g *mariadbPage) {
				if j.Transactions > 0 {
					g.paragraphf(ui.Yellow, "Saved %s that only %s had in %s",
						human.Count(j.Transactions, "transaction"), j.Server, j.Rescued)
				} else if j.Rescued != "" {
					g.paragraphf(ui.Yellow, "Saved the old data of %s in %s", j.Server, j.Rescued)
				}

				if j.Cloned {
					g.paragraphf(ui.Plain, "Copied all data from %s.", j.Primary)
				}

				g.paragraphf(ui.Green, "%s is a replica of %s.", j.Server, j.Primary)
			})
		}),
	}

	cmd.Flags().BoolVar(&clone, "clone", false, "dump this server's data to a file, then copy the primary's")
	return cmd
}
