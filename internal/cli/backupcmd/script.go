package backupcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/backup/shell"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// newScriptCommand returns `drover backup script`, which prints a shell script that backs up and restores without
// Drover.
func newScriptCommand(f *backupFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "script",
		Short: "Print a shell script that backs up and restores without Drover",
		Long: `Print a shell script that takes full, differential and incremental backups with
tar and mariadb-backup. It restores its own backups and Drover's, on a machine
without Drover. Keep a copy beside your backups: it holds no secret.`,
		Example: "  drover backup script > backup.sh\n  bash backup.sh restore /srv/restored",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := f.settings(cmd.Context())
			if err != nil {
				return err
			}
			if c.Repository.Scheme != "" {
				fmt.Fprintf(f.env.Stderr, "drover: the script needs a folder: mount or copy %s to %s\n",
					c.Repository, shell.Folder)
			}

			_, err = io.WriteString(f.env.Stdout, shell.Script(c))
			return err
		},
	}
}
