package backupcmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

func newRunCommand(f *backupFlags) *cobra.Command {
	kind := string(catalog.Incremental)
	var accept bool
	cmd := &cobra.Command{
		Use:   "run [full|differential|incremental]",
		Short: "Take a backup now, on this server",
		Long: `Take a backup now, on this server, and then remove the expired ones.

  full          everything
  differential  the changes since the newest full backup
  incremental   the changes since the newest backup (the default)

If the base is missing or broken, Drover takes a full backup and says why.

If a part of the site is missing, stale or has suddenly shrunk, Drover keeps the
rest as an incomplete backup, says what it lacks, and exits with 1. An
incomplete backup never expires a complete one.`,
		Args:      optionalArg("kind", &kind),
		ValidArgs: []string{"full", "differential", "incremental"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !slices.Contains(catalog.Kinds, catalog.Kind(kind)) {
				return usage.Errorf("%q: expected full, differential or incremental", kind)
			}

			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) (*backup.Made, error) {
				if accept {
					return s.Accept(ctx, catalog.Kind(kind))
				}
				return s.Run(ctx, catalog.Kind(kind))
			}, drawMade)
		},
	}

	cmd.Flags().BoolVar(&accept, "accept", false, "the site has shrunk, or lost a mount, on purpose")
	return cmd
}

func drawMade(r *backupReport, m *backup.Made) {
	r.line(ui.Bold, "%s: %s backup, %s in %s", m.ID, m.Kind, human.Bytes(uint64(m.Size())), elapsed(m.Seconds))
	if m.Parent != "" {
		r.line(ui.Plain, "  base:    %s", m.Parent)
	}
	if m.Files != nil {
		r.line(ui.Plain, "  folders: %s, %s", human.Count(m.Files.Count, "file"), human.Bytes(uint64(m.Files.Bytes)))
	}
	if m.Database != nil {
		r.line(ui.Plain, "  %-8s %s", m.Database.Server().Flavor+":", human.Count(m.Database.Tables, "table"))
	}
	if m.Partial {
		r.line(ui.Red, "  incomplete: it expires no complete backup")
	}
	if len(m.Removed) > 0 {
		r.line(ui.Plain, "  removed: %s", human.Count(len(m.Removed), "expired backup"))
	}
	if m.WhyFull != "" {
		r.line(ui.Yellow, "note: this is a full backup, because %s", m.WhyFull)
	}

	r.remarks(slices.Concat(m.Notes, m.Warnings), m.Problems)
}
