package mariadbcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

// A stepDownResult is the JSON output of `drover mariadb step-down`.
type stepDownResult struct {
	Move  *mariadb.Move `json:"move,omitempty"`  // absent if the primary has not moved
	Alone string        `json:"alone,omitempty"` // the primary, if it goes on alone
}

func (m *mariadbCommands) stepDownCommand() *cobra.Command {
	var quiet, stopping bool
	run := m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
		var r stepDownResult
		move, err := c.StepDown(ctx, m.unused)
		if err != nil {
			return err
		}
		if move.Changed {
			r.Move = &move
		}

		r.Alone, err = c.StandAside(ctx)
		if err != nil || quiet && r == (stepDownResult{}) {
			return err
		}

		return m.print(r, func(g *mariadbPage) { g.steppedDown(r, m.config.AutoFailover) })
	})

	cmd := &cobra.Command{
		Use:   "step-down",
		Short: "Prepare for this server's stop (systemd runs it)",
		Long: `With "failover auto", switch over if this server is the primary. If it is then
the last replica, let the primary commit alone. systemd runs this before it stops
or restarts the database server.

At a clean shutdown, MySQL reports commits as done that no replica has. So with
--stopping, a MySQL primary that has not moved is made read-only. If commits
keep waiting, it is killed. This does not depend on "failover auto".`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if stopping {
				defer func() { err = errors.Join(err, m.seal(cmd.Context())) }()
			}

			if quiet {
				c, err := daemon.Settings[mariadb.Config](mariadb.Kind(), m.file, syntax.Options{ID: m.id})
				if auto := err == nil && c.AutoFailover; !auto {
					return nil
				}
			}

			return run(cmd, args)
		},
	}

	cmd.Flags().BoolVar(&quiet, "quiet", false, "print nothing if there is nothing to do, as without a mariadb block")
	cmd.Flags().BoolVar(&stopping, "stopping", false, "the server gets SIGTERM next")
	return cmd
}

// seal prepares the local server for SIGTERM. It does nothing on a machine where Drover manages no database.
func (m *mariadbCommands) seal(ctx context.Context) error {
	settings, err := daemon.Settings[mariadb.Config](mariadb.Kind(), m.file, syntax.Options{ID: m.id})
	if err != nil {
		return nil
	}

	c, err := mariadb.Open(settings, nil)
	if err != nil {
		return nil
	}
	defer c.Close()

	killed, err := c.Seal(ctx)
	if killed && err == nil {
		fmt.Fprintln(m.env.Stderr, "Killed MySQL, so that no waiting commit is reported as done.")
	}

	return err
}

func (g *mariadbPage) steppedDown(r stepDownResult, auto bool) {
	if r.Move != nil {
		g.move(r.Move)
	}

	switch {
	case r.Alone != "":
		g.paragraphf(ui.Yellow, "%s commits alone until a replica is back and has caught up.", r.Alone)
	case !auto:
		g.paragraphf(ui.Plain, `Nothing was changed. Without "failover auto", run drover mariadb switchover.`)
	case r.Move == nil:
		g.paragraphf(ui.Plain, "Nothing was changed.")
	}
}
