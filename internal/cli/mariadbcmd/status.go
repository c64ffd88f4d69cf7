package mariadbcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

func (m *mariadbCommands) statusCommand() *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show roles, lag, and problems with their cure",
		Args:  usage.NoArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
			s := c.Status(ctx)
			err := m.print(s, func(g *mariadbPage) { g.status(&s) })
			if err == nil && check && len(s.Problems) > 0 {
				return &exit.Error{Status: 1}
			}
			return err
		}),
	}

	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a problem")
	return cmd
}

func (g *mariadbPage) status(s *mariadb.Status) {
	switch s.Writes {
	case mariadb.WritesProtected:
		g.paragraphf(ui.Green, "%s takes writes. Each commit is on a replica too.", s.Primary)
	case mariadb.WritesUnproven:
		g.paragraphf(ui.Yellow, "%s takes writes, but a failover could lose some.", s.Primary)
	case mariadb.WritesAlone:
		g.paragraphf(ui.Yellow, "%s takes writes alone.", s.Primary)
	case mariadb.WritesWaiting:
		g.paragraphf(ui.Red, "Writes on %s wait for a replica.", s.Primary)
	case mariadb.WritesStopped:
		g.paragraphf(ui.Red, "No server takes writes.")
	case mariadb.WritesUnknown:
		g.paragraphf(ui.Yellow, "Drover can't log in to %s, so it doesn't know who takes writes.", unseenServers(s))
	}

	if s.Failover != nil && s.Failover.Ready {
		g.paragraphf(ui.Green, "If %s dies, a replica takes over by itself.", s.Primary)
	}

	rows := [][]ui.Cell{ui.Header("server", "address", "role", "semi-sync", "behind", "lag", "position")}
	for _, server := range s.Servers {
		role := ui.Cell{Text: string(server.Role)}
		semiSync := "off"
		behind := "-"
		lag := "-"

		if server.Role != mariadb.RolePrimary && !server.Replicating {
			role.Style = ui.Red
		}

		if server.SemiSync {
			semiSync = "on"
		} else if server.Role == mariadb.RoleDown || server.Role == mariadb.RoleUnknown {
			semiSync = "-"
		}

		if server.Behind != nil {
			behind = human.Number(*server.Behind)
		}
		if server.Lag != nil {
			lag = fmt.Sprintf("%.1f s", *server.Lag)
		}

		rows = append(rows, []ui.Cell{
			{Text: server.Name},
			{Text: server.Address.String()},
			role,
			{Text: semiSync},
			{Text: behind},
			{Text: lag},
			{Text: positionText(server.Position)},
		})
	}

	g.table(rows)
	for _, p := range s.Problems {
		g.paragraphf(ui.Plain, "")
		g.paragraphf(ui.Red, "%s", p.Text)
		g.cure(p.Cure)
	}
}

// cure prints advice, and keeps its command in one piece.
func (g *mariadbPage) cure(text string) {
	if words, command, ok := strings.Cut(text, ": drover "); ok && len(text) > 78 {
		g.paragraphf(ui.Plain, "  %s:", words)
		text = "drover " + command
	}
	g.paragraphf(ui.Plain, "  %s", text)
}

func unseenServers(s *mariadb.Status) string {
	var names []string
	for i := range s.Servers {
		if s.Servers[i].Role == mariadb.RoleUnknown {
			names = append(names, s.Servers[i].Name)
		}
	}

	return strings.Join(names, ", ")
}

// positionText returns a GTID position for a table. Of MySQL's sets, which are too long for that, it returns the size.
func positionText(position string) string {
	if set, err := gtid.ParseSet(position); err == nil && len(set) > 0 {
		return human.Number(set.Count())
	}
	return position
}
