package backupcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

var depthTexts = map[backup.Depth]string{
	backup.Hashes:  "hashes checked",
	backup.Unpack:  "unpacked and prepared",
	backup.Restore: "restore proven",
}

func newVerifyCommand(f *backupFlags) *cobra.Command {
	var id, depth string
	cmd := &cobra.Command{
		Use:   "verify [ID|all]",
		Short: "Prove that a backup restores",
		Long: `Check a backup with its bases and the binary logs after it. Without an ID, check
the newest. The site is not touched. There are three depths:

  hashes   read every stored byte; needs no key
  unpack   also unpack the files and prepare the database
  restore  also start a throw-away MariaDB, and compare every table and file
           with what was noted during the backup

It exits with 1 if a backup fails, or if the newest of them is incomplete.`,
		Args: optionalArg("ID", &id),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if depthTexts[backup.Depth(depth)] == "" {
				return usage.Errorf("--depth %q: expected hashes, unpack or restore", depth)
			}
			return runJob(cmd, f, func(ctx context.Context, s *backup.Site) ([]backup.Verified, error) {
				return s.Verify(ctx, id, backup.Depth(depth))
			}, drawVerified)
		},
	}

	cmd.Flags().StringVar(&depth, "depth", string(backup.Restore), "the `DEPTH`: hashes, unpack or restore")
	f.addIdentity(cmd)
	return cmd
}

func drawVerified(r *backupReport, all []backup.Verified) {
	for i, v := range all {
		if v.Problem != "" {
			r.line(ui.Red, "%s: FAILED", v.ID)
			r.remarks(v.Notes, []string{v.Problem})
			continue
		}

		isLast := i == len(all)-1
		if isLast && len(v.Lacks) > 0 {
			r.failed = true
		}

		if len(v.Lacks) > 0 {
			r.line(ui.Yellow, "%s: INCOMPLETE; what it holds passed in %s", v.ID, elapsed(v.Seconds))
		} else {
			r.line(ui.Green, "%s: %s in %s", v.ID, depthTexts[v.Depth], elapsed(v.Seconds))
		}

		if v.Bases+v.Logs > 0 && len(all) == 1 {
			r.line(ui.Plain, "  read too: %s, %s", human.Count(v.Bases, "base"), human.Count(v.Logs, "binary log"))
		}

		r.compared(v.Compared)
		r.lacks(v.Lacks.Reasons())
		r.remarks(v.Notes, nil)
	}
}
