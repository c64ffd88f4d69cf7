package backupcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

func newListCommand(f *backupFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the backups, oldest first",
		Long: `List the backups, oldest first. An ID has the time in UTC; the column "taken"
has local time. The states are:

  new      not verified yet
  hashed   its hashes were checked
  proven   it was restored and compared
  partial  it is incomplete: it lacks a part of the site
  failed   its last verify could not finish, so nothing builds on it
  broken   it, or one of its bases, is damaged or missing`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) ([]*catalog.Backup, error) {
				c, err := s.Catalog(ctx)
				if err != nil {
					return nil, err
				}
				return c.Backups, nil
			}, drawList)
		},
	}
}

func drawList(r *backupReport, all []*catalog.Backup) {
	if len(all) == 0 {
		r.line(ui.Plain, "There are no backups yet. Take one with drover backup run.")
		return
	}

	rows := [][]ui.Cell{ui.Header("id", "taken", "#size", "state", "server")}

	var problems []string
	for _, b := range all {
		server, _, _ := strings.Cut(oneLine(b.Server), ".")
		row := []ui.Cell{
			{Text: b.ID},
			{Text: walltime.Format(b.Time)},
			{Text: human.Bytes(uint64(b.Size())), Right: true},
			stateCell(b),
			{Text: server},
		}
		if b.Unreadable != nil {
			row[1] = ui.Cell{}
			row[2] = ui.Cell{}
		}

		rows = append(rows, row)
		if !b.Valid() {
			problems = append(problems, b.Problem)
		}
	}

	r.table(rows)
	for _, problem := range slices.Compact(problems) {
		r.line(ui.Red, "%s", problem)
	}

	r.lacks(all[len(all)-1].Missing().Lines())
}

func stateCell(b *catalog.Backup) ui.Cell {
	switch {
	case !b.Valid():
		return ui.Cell{Text: "broken", Style: ui.Red}
	case b.Check.Failed:
		return ui.Cell{Text: "failed", Style: ui.Red}
	case b.Partial:
		return ui.Cell{Text: "partial", Style: ui.Yellow}
	case !b.Check.Proven.IsZero():
		return ui.Cell{Text: "proven", Style: ui.Green}
	case !b.Check.Hashed.IsZero():
		return ui.Cell{Text: "hashed"}
	}

	return ui.Cell{Text: "new"}
}
