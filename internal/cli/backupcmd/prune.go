package backupcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

func newPruneCommand(f *backupFlags) *cobra.Command {
	var dry bool
	cmd := &cobra.Command{
		Use:   "prune",
		Short: "Remove the backups and binary logs that have expired",
		Long: `Remove what keep_full and keep_for no longer keep. A base stays as long as a
backup stands on it. Every backup run ends with this.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) (*backup.Pruned, error) {
				return s.Prune(ctx, dry)
			},
				func(r *backupReport, p *backup.Pruned) { drawPruned(r, p, dry) })
		},
	}

	cmd.Flags().BoolVarP(&dry, "dry-run", "n", false, "only show what would be removed")
	return cmd
}

func drawPruned(r *backupReport, p *backup.Pruned, dry bool) {
	verb := "removed"
	gone := len(p.Unfinished)

	if dry {
		verb = "would remove"
	}

	var rows [][]ui.Cell
	for _, v := range p.Backups {
		verdict := ui.Cell{Text: "kept: " + v.Keep}
		if v.Keep == "" {
			verdict = ui.Cell{Text: verb, Style: ui.Yellow}
			gone++
		}
		rows = append(rows, []ui.Cell{{Text: v.ID}, {Text: human.Bytes(uint64(v.Size)), Right: true}, verdict})
	}

	for _, id := range p.Unfinished {
		rows = append(rows, []ui.Cell{{Text: id}, {}, {Text: verb + " (unfinished)", Style: ui.Yellow}})
	}

	r.table(rows)
	r.line(ui.Plain, "%s %s and %s", verb, human.Count(gone, "backup"), human.Count(len(p.Logs), "binary log"))
}
