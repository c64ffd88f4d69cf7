package clustercmd

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/text/input"
)

func newBackupCommand(env *ui.Env) *cobra.Command {
	var list bool
	var export, passwordFile string
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Save the cluster's state",
		Long: `Save the cluster's state in this machine's cluster folder. Voters and directors
also do that by themselves, each hour and before a machine is removed.

Only a director that still has its keys can restore such a backup. To prepare
for the loss of all directors, run this command with --export on a director. The
export also holds that director's keys. Keep the file and its password on
another machine.`,
		Example: "  drover cluster backup --export /mnt/safe/cluster.zip --password-file export.pw",
		Args:    usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			p := ui.NewPrinter(env)
			switch {
			case (export == "") != (passwordFile == ""), list && export != "":
				return usage.Errorf("expected --export together with --password-file, or --list alone")
			case list:
				return drawBackups(p, s.Folder())
			case export == "":
				b, err := member.BackUp(cmd.Context(), s, member.Asked)
				if err != nil {
					return err
				}
				return p.Printf("Saved %s\n", b.File)
			}

			password, err := readExportPassword(passwordFile)
			if err == nil {
				err = member.Export(cmd.Context(), s, export, password)
			}
			if err != nil {
				return err
			}

			return p.Printf("Saved %s\nIt has the keys of %s. Keep it and its password on another machine.\n",
				export, s.Self().Name)
		}),
	}

	cmd.Flags().BoolVar(&list, "list", false, "list this machine's backups")
	cmd.Flags().StringVar(&export, "export", "", "write a `FILE` that also has this director's keys")
	cmd.Flags().StringVar(&passwordFile, "password-file", "", "`FILE` with the password that encrypts the keys")

	return cmd
}

func readExportPassword(file string) (string, error) {
	password, err := input.ReadPassword(file)
	if err == nil && password == "" {
		err = fmt.Errorf("%s is empty: expected a password in it", file)
	}
	return password, err
}

func drawBackups(p *ui.Printer, folder string) error {
	backups := member.Backups(folder)
	if len(backups) == 0 {
		return p.Printf("This machine has no backups. Voters and directors have them.\n")
	}

	rows := [][]ui.Cell{ui.Header("file", "#age")}
	for _, b := range backups {
		rows = append(rows, []ui.Cell{
			{Text: filepath.Base(b.File)},
			{Text: human.Duration(time.Since(b.At)), Right: true},
		})
	}

	if err := p.Printf("In %s:\n", filepath.Dir(backups[0].File)); err != nil {
		return err
	}

	return p.Table(rows)
}
