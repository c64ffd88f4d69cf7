package mariadbcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/english"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/internal/text/units"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func (m *mariadbCommands) verifyCommand() *cobra.Command {
	var o mariadb.VerifyOptions
	cmd := &cobra.Command{
		Use:   "verify [DATABASE.TABLE...]",
		Short: "Compare the replicas with the primary, under load",
		Long: `Compare the rows and definitions of all tables, and the views, triggers,
routines, events and accounts. With arguments, compare only those tables; *
matches any text. Replication and writes go on. A comparison of all tables
continues where it was interrupted.

While another replica is equal, one that differs takes no reads and is not
promoted. "drover mariadb rejoin --clone" repairs it.

The exit status is 0 only if all was compared and nothing differs.`,
		Args: func(_ *cobra.Command, args []string) error {
			for _, arg := range args {
				pattern, err := glob.Parse(arg)
				if err != nil {
					return usage.Errorf("%q: %v", arg, err)
				}
				o.Tables = append(o.Tables, pattern)
			}

			return nil
		},
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
			result, err := c.Verify(ctx, o)
			if result.Replicas != nil { // also if the result could not be stored
				err = errors.Join(err, m.print(result, func(g *mariadbPage) { g.comparison(&result) }))
			}
			if err == nil && !result.Equal() {
				return &exit.Error{Status: 1}
			}

			return err
		}),
	}

	cmd.Flags().Var(units.Duration(&o.Wait, mariadb.DefaultVerifyWait), "wait",
		"how long to wait for a replica that lags")
	cmd.Flags().BoolVar(&o.Restart, "restart", false, "begin again after an interruption")
	return cmd
}

// shownFindings is how many lines each replica gets. --json has all.
const shownFindings = 20

func (g *mariadbPage) comparison(c *mariadb.Comparison) {
	g.paragraphf(ui.Plain, "Read %s %s of %s on %s, in %s.",
		human.Number(uint64(c.Rows)), english.Plural(int(c.Rows), "row"),
		english.Count(int(c.Tables), "table"), c.Primary, human.Elapsed(time.Duration(c.Seconds*float64(time.Second))))

	if !c.Resumed.IsZero() {
		g.paragraphf(ui.Yellow, "The other rows were equal in the interrupted run of %s.", walltime.Format(c.Resumed))
	}

	for _, pattern := range slices.Sorted(maps.Keys(c.Skipped)) {
		if c.Skipped[pattern] {
			g.paragraphf(ui.Yellow, "verify_skip leaves out %q.", pattern)
		} else {
			g.paragraphf(ui.Yellow, "verify_skip %q matches nothing.", pattern)
		}
	}

	for _, r := range c.Replicas {
		g.paragraphf(ui.Plain, "")

		switch {
		case r.Equal:
			g.paragraphf(ui.Green, "%s is equal to %s.", r.Name, c.Primary)
		case r.Avoided:
			g.paragraphf(ui.Red, "%s differs from %s, so it takes no reads and is not promoted.", r.Name, c.Primary)
		case len(r.Differences) > 0:
			g.paragraphf(ui.Red, "%s differs from %s.", r.Name, c.Primary)
		default:
			g.paragraphf(ui.Yellow, "%s was not fully compared.", r.Name)
		}

		g.findings(&r)
	}
}

func (g *mariadbPage) findings(r *mariadb.ComparedReplica) {
	var lines []string
	for _, f := range slices.Concat(r.Differences, r.Unchecked) {
		lines = append(lines, f.String())
	}

	for _, view := range r.Reworded {
		lines = append(lines, view.String()+" has another text, which may mean the same: compare SHOW CREATE VIEW")
	}

	if more := len(lines) - shownFindings; more > 0 {
		lines = append(lines[:shownFindings], fmt.Sprintf("and %d more; --json lists all", more))
	}

	if r.Error != "" {
		lines = append(lines, r.Error+"; see drover mariadb status")
	}

	for _, line := range lines {
		g.paragraphf(ui.Plain, "  %s", line)
	}

	if r.Cure != "" {
		g.cure(r.Cure)
	}
}
