package main

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func newClusterStatus(env *environment) *cobra.Command {
	var asJSON, check bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the machines, the voters, and what is wrong",
		Long: `Show the cluster as this machine sees it. Without a quorum, the command shows
the last known state with its age, and which voters answer.`,
		Args: noArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			c := census.Take(cmd.Context(), s)
			report := c.Report(time.Now())
			var err error
			if asJSON {
				err = writeJSON(env.stdout, report)
			} else {
				err = drawCluster(newPrinter(env), &report, time.Now())
			}
			if err == nil && check && report.Level != status.OK && report.Level != status.Notice {
				return &exitError{status: 1}
			}
			return err
		}),
	}
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a warning")
	return withJSONFlag(cmd, &asJSON)
}

var clusterStyles = map[status.Level]style{status.OK: green, status.Notice: plain, status.Warning: yellow, status.Critical: red}

func drawCluster(p *printer, c *status.Cluster, now time.Time) error {
	var page strings.Builder
	aside := &printer{w: &page, color: p.color} // its writes can't fail
	_ = aside.paragraph(clusterStyles[c.Level], clusterHeadline(c, now), "")
	page.WriteString("\n")
	rows := [][]cell{header("machine", "id", "address", "roles", "vote", "state")}
	for _, m := range c.Members {
		rows = append(rows, clusterRow(c, m))
	}
	for _, column := range []int{2, 1} { // long names take the place of the address, and then of the ID
		if widthOf(rows) > screenWidth {
			for i := range rows {
				rows[i] = slices.Delete(rows[i], column, column+1)
			}
		}
	}
	_ = aside.table(rows)
	for _, problem := range c.Problems {
		text := problem.What
		if problem.Why != "" {
			text += ": " + problem.Why
		}
		page.WriteString("\n")
		_ = aside.paragraph(clusterStyles[problem.Level], text+".", "")
		_ = aside.paragraph(plain, "  "+strings.ToUpper(problem.Advice[:1])+problem.Advice[1:]+".", "")
	}
	return p.printf("%s", page.String())
}

// widthOf returns how many columns a table of ASCII text takes.
func widthOf(rows [][]cell) (width int) {
	for column := range rows[0] {
		widest := 0
		for _, row := range rows {
			widest = max(widest, len(row[column].text))
		}
		width += 2 + widest
	}
	return width
}

func clusterHeadline(c *status.Cluster, now time.Time) string {
	switch {
	case !c.Quorum && c.AsOf.IsZero():
		return "This machine has never read the cluster's state."
	case !c.Quorum:
		return "The cluster's state can't be read. This is how it was " + shortDuration(now.Sub(c.AsOf)) + " ago."
	case len(c.Endpoints) > 0:
		return "The cluster has " + plural(len(c.Members), "machine") + ". Its etcd is at " + strings.Join(c.Endpoints, ", ") + "."
	}
	voters := 0
	for _, m := range c.Members {
		if m.Vote != "" && m.Vote != status.VoteLearner {
			voters++
		}
	}
	return "The cluster has " + plural(len(c.Members), "machine") + " and " + plural(voters, "voter") + "."
}

func clusterRow(c *status.Cluster, m status.ClusterMember) []cell {
	state := cell{text: "away", style: red}
	switch {
	case !c.Quorum && c.AsOf.IsZero():
		state = cell{text: "?", style: faint}
	case !c.Quorum && m.Present:
		state = cell{text: "was up", style: faint}
	case m.Present:
		state = cell{text: "up", style: green}
	}
	vote := cell{text: cmp.Or(string(m.Vote), "-")}
	if m.Vote == status.VoteSilent {
		vote.style = red
	}
	name := cell{text: m.Name}
	if m.ID == c.Self {
		name.style = bold
	}
	address := m.Address[:strings.LastIndex(m.Address, ":")]
	return []cell{name, {text: m.ID}, {text: strings.Trim(address, "[]")}, {text: strings.Join(m.Roles, ",")}, vote, state}
}
