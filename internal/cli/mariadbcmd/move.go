package mariadbcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/units"
)

func (m *mariadbCommands) switchoverCommand() *cobra.Command {
	var to string
	var wait time.Duration
	var force bool
	cmd := &cobra.Command{
		Use:   "switchover",
		Short: "Move the primary to a replica, under load",
		Long: `Wait until a replica is close behind, stop writes on the primary, and swap their
roles. New connections wait at the directors meanwhile. Open ones get
drain_timeout to finish, and are then reset. If the replica does not catch up,
or a long write is in the way, the primary stays where it is.

If directors poll this machine's agent, switchover refuses a server that they
won't use: one that is disabled, drained, or not in the writer's pool.`,
		Args: usage.NoArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) (err error) {
			if !force {
				if to, err = m.switchoverTarget(ctx, c, to); err != nil {
					return err
				}
			}

			move, err := c.Switchover(ctx, to, wait)
			if err != nil {
				return err
			}

			return m.print(move, func(g *mariadbPage) { g.move(&move) })
		}),
	}

	cmd.Flags().StringVar(&to, "to", "", "`NAME` of the new primary (default: the replica that is furthest ahead)")
	cmd.Flags().Var(units.Duration(&wait, mariadb.DefaultCatchUpTimeout), "wait",
		"how long the replica may take to catch up")
	cmd.Flags().BoolVar(&force, "force", false, "go ahead even if the directors won't use the new primary")

	return cmd
}

func (m *mariadbCommands) failoverCommand() *cobra.Command {
	var o mariadb.Operator
	cmd := &cobra.Command{
		Use:   "failover",
		Short: "Replace a dead primary",
		Long: `Stop all replicas from listening to the old primary, so that it can't commit,
and promote the one that has received the most.

If an acknowledged commit could be lost, failover says why and promotes nobody.
Before you add --accept-loss, make sure that the old primary is really down.`,
		Args: usage.NoArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
			c.Unused = m.unused(ctx)

			move, err := c.Failover(ctx, o)
			if err != nil {
				return err
			}
			if o.To != "" && o.To != move.To {
				return fmt.Errorf("the primary %s works: move it with drover mariadb switchover", move.To)
			}

			return m.print(move, func(g *mariadbPage) { g.move(&move) })
		}),
	}

	cmd.Flags().StringVar(&o.To, "to", "", "`NAME` of the new primary (default: the server that has received the most)")
	cmd.Flags().BoolVar(&o.AcceptLoss, "accept-loss", false, "go ahead even if acknowledged commits could be lost")
	return cmd
}

func (g *mariadbPage) move(move *mariadb.Move) {
	if !move.Changed && len(move.Replicas) > 0 {
		g.paragraphf(ui.Plain, "%s is the primary already. New replicas: %s.",
			move.To, strings.Join(move.Replicas, ", "))
		return
	}

	if !move.Changed {
		g.paragraphf(ui.Plain, "%s is the primary and takes writes. Nothing was changed.", move.To)
		return
	}

	g.paragraphf(ui.Green, "%s is the primary now, after %s.",
		move.To, human.Elapsed(time.Duration(move.Seconds*float64(time.Second))))
	if move.Warning != "" {
		g.paragraphf(ui.Red, "But %s.", move.Warning)
	}

	for _, risk := range move.Risks {
		g.paragraphf(ui.Red, "Commits may be lost: %s.", risk)
	}

	if len(move.Replicas) > 0 {
		g.paragraphf(ui.Plain, "Replicas: %s.", strings.Join(move.Replicas, ", "))
	} else {
		g.paragraphf(ui.Yellow, "It commits alone until a replica has caught up.")
	}

	for _, name := range move.Left {
		g.paragraphf(ui.Plain, "When %s is back, run there: drover mariadb rejoin", name)
	}
}

func (m *mariadbCommands) aloneCommand() *cobra.Command {
	var force, end bool
	cmd := &cobra.Command{
		Use:   "alone",
		Short: "Let the primary commit without a replica",
		Long: `Let the primary commit without a replica. Normally, each commit waits until a
replica has it. Run this before you stop the last replica, or after that replica
has died. Commits wait again once a replica is back and has caught up. Until
then, failover refuses because commits could be lost.`,
		Args: usage.NoArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) (err error) {
			name := ""
			text := "commits alone until a replica is back and has caught up"
			if end {
				text = "waits for a replica at each commit"
				name, err = c.EndAlone(ctx)
			} else {
				name, err = c.Alone(ctx, force)
			}

			if err != nil {
				return err
			}

			return m.print(map[string]any{"primary": name, "alone": !end}, func(g *mariadbPage) {
				g.paragraphf(ui.Plain, "%s %s.", name, text)
			})
		}),
	}

	cmd.Flags().BoolVar(&force, "force", false, "promise that silent servers are down and were not promoted")
	cmd.Flags().BoolVar(&end, "end", false, "wait for a replica again")
	return cmd
}
