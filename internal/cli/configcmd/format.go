package configcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

func newFormatCommand(env *ui.Env) *cobra.Command {
	var file string
	var write bool
	cmd := &cobra.Command{
		Use:   "format [FILE]",
		Short: "Format a keepalived.conf; comments stay",
		Long: `Format a keepalived.conf: one statement per line, and blocks indented by four
blanks. Comments, variables and conditions stay as they are. Included files are
not changed.`,
		Args: conffile.OptionalArg,
		RunE: func(*cobra.Command, []string) error {
			text, err := input.ReadFile(file, syntax.MaxText)
			if err != nil {
				return &exit.Error{Status: config.StatusUnreadable, Err: err}
			}

			formatted, err := syntax.Format(text)
			if err != nil {
				return &exit.Error{Status: config.StatusUnreadable, Err: fmt.Errorf("%s: %w", file, err)}
			}

			if !write {
				_, err := env.Stdout.Write(formatted)
				return err
			}

			return atomicfile.Update(file, formatted)
		},
	}

	cmd.Flags().StringVarP(&file, "file", "f", conffile.Director, "configuration file")
	cmd.Flags().BoolVarP(&write, "write", "w", false, "write the result back to the file")
	return cmd
}
