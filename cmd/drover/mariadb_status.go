package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

func (m *mariadbCommands) statusCommand() *cobra.Command {
	var check bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show roles, lag, and problems with their cure",
		Args:  noArgs,
		RunE: m.onCluster(func(ctx context.Context, c *mariadb.Cluster) error {
			s := c.Status(ctx)
			err := m.print(s, func(g *mariadbPage) { g.status(&s) })
			if err == nil && check && len(s.Problems) > 0 {
				return &exitError{status: 1}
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
		g.paragraphf(green, "%s takes writes. Each commit is on a replica too.", s.Primary)
	case mariadb.WritesUnproven:
		g.paragraphf(yellow, "%s takes writes, but a failover could lose some.", s.Primary)
	case mariadb.WritesAlone:
		g.paragraphf(yellow, "%s takes writes alone.", s.Primary)
	case mariadb.WritesWaiting:
		g.paragraphf(red, "Writes on %s wait for a replica.", s.Primary)
	case mariadb.WritesStopped:
		g.paragraphf(red, "No server takes writes.")
	case mariadb.WritesUnknown:
		g.paragraphf(yellow, "Drover can't log in to %s, so it doesn't know who takes writes.", unseenServers(s))
	}
	if s.Failover != nil && s.Failover.Ready {
		g.paragraphf(green, "If %s dies, a replica takes over by itself.", s.Primary)
	}
	rows := [][]cell{header("server", "address", "role", "semi-sync", "behind", "lag", "position")}
	for _, server := range s.Servers {
		role, semiSync, behind, lag := cell{text: string(server.Role)}, "off", "-", "-"
		if server.Role != mariadb.RolePrimary && !server.Replicating {
			role.style = red
		}
		if server.SemiSync {
			semiSync = "on"
		} else if server.Role == mariadb.RoleDown || server.Role == mariadb.RoleUnknown {
			semiSync = "-"
		}
		if server.Behind != nil {
			behind = countText(*server.Behind)
		}
		if server.Lag != nil {
			lag = fmt.Sprintf("%.1f s", *server.Lag)
		}
		rows = append(rows, []cell{
			{text: server.Name}, {text: server.Address.String()}, role, {text: semiSync}, {text: behind}, {text: lag}, {text: positionText(server.Position)},
		})
	}
	g.table(rows)
	for _, p := range s.Problems {
		g.paragraphf(plain, "")
		g.paragraphf(red, "%s", p.Text)
		g.cure(p.Cure)
	}
}

// cure prints advice, and keeps its command in one piece.
func (g *mariadbPage) cure(text string) {
	if words, command, ok := strings.Cut(text, ": drover "); ok && len(text) > 78 {
		g.paragraphf(plain, "  %s:", words)
		text = "drover " + command
	}
	g.paragraphf(plain, "  %s", text)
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
	if set, err := flavor.ParseGTIDSet(position); err == nil && len(set) > 0 {
		return countText(set.Count())
	}
	return position
}
