package clustercmd

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON, check bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the machines, the voters, and what is wrong",
		Long: `Show the cluster as this machine sees it. Without a quorum, the command shows
the last known state with its age, and which voters answer.`,
		Args: usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			c := census.Take(cmd.Context(), s)
			report := c.Report(time.Now())
			var err error
			if asJSON {
				err = ui.WriteJSON(env.Stdout, report)
			} else {
				err = drawStatus(ui.NewPrinter(env), &report, time.Now())
			}
			if err == nil && check && report.Level != status.OK && report.Level != status.Notice {
				return &exit.Error{Status: 1}
			}

			return err
		}),
	}

	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a warning")
	return ui.WithJSONFlag(cmd, &asJSON)
}

var levelStyles = map[status.Level]ui.Style{
	status.OK:       ui.Green,
	status.Notice:   ui.Plain,
	status.Warning:  ui.Yellow,
	status.Critical: ui.Red,
}

func drawStatus(p *ui.Printer, c *status.Cluster, now time.Time) error {
	var page strings.Builder
	aside := &ui.Printer{Out: &page, Color: p.Color} // its writes can't fail
	_ = aside.Paragraph(levelStyles[c.Level], headline(c, now), "")
	page.WriteString("\n")

	rows := [][]ui.Cell{ui.Header("machine", "id", "address", "roles", "vote", "state")}
	for _, m := range c.Members {
		rows = append(rows, memberRow(c, m))
	}

	for _, column := range []int{2, 1} { // long names take the place of the address, and then of the ID
		if ui.TableWidth(rows) > ui.ScreenWidth {
			for i := range rows {
				rows[i] = slices.Delete(rows[i], column, column+1)
			}
		}
	}

	_ = aside.Table(rows)

	for _, problem := range c.Problems {
		text := problem.What
		if problem.Why != "" {
			text += ": " + problem.Why
		}

		page.WriteString("\n")
		_ = aside.Paragraph(levelStyles[problem.Level], text+".", "")
		_ = aside.Paragraph(ui.Plain, "  "+strings.ToUpper(problem.Advice[:1])+problem.Advice[1:]+".", "")
	}

	return p.Printf("%s", page.String())
}

func headline(c *status.Cluster, now time.Time) string {
	switch {
	case !c.Quorum && c.AsOf.IsZero():
		return "This machine has never read the cluster's state."
	case !c.Quorum:
		return "The cluster's state can't be read. This is how it was " + human.Duration(now.Sub(c.AsOf)) + " ago."
	case len(c.Endpoints) > 0:
		return "The cluster has " + human.Count(len(c.Members), "machine") + ". Its etcd is at " + strings.Join(c.Endpoints, ", ") + "."
	}

	voters := 0
	for _, m := range c.Members {
		if m.Vote != "" && m.Vote != status.VoteLearner {
			voters++
		}
	}

	return "The cluster has " + human.Count(len(c.Members), "machine") + " and " + human.Count(voters, "voter") + "."
}

func memberRow(c *status.Cluster, m status.ClusterMember) []ui.Cell {
	state := ui.Cell{Text: "away", Style: ui.Red}
	switch {
	case !c.Quorum && c.AsOf.IsZero():
		state = ui.Cell{Text: "?", Style: ui.Faint}
	case !c.Quorum && m.Present:
		state = ui.Cell{Text: "was up", Style: ui.Faint}
	case m.Present:
		state = ui.Cell{Text: "up", Style: ui.Green}
	}

	vote := ui.Cell{Text: cmp.Or(string(m.Vote), "-")}
	if m.Vote == status.VoteSilent {
		vote.Style = ui.Red
	}

	name := ui.Cell{Text: m.Name}
	if m.ID == c.Self {
		name.Style = ui.Bold
	}

	address := m.Address[:strings.LastIndex(m.Address, ":")]
	return []ui.Cell{
		name,
		{Text: m.ID},
		{Text: strings.Trim(address, "[]")},
		{Text: strings.Join(m.Roles, ",")},
		vote,
		state,
	}
}
