package configcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

func newShowCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var asJSON, effective bool
	cmd := &cobra.Command{
		Use:   "show [FILE]",
		Short: "Print the settings that result from a keepalived.conf",
		Args:  conffile.OptionalArg,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if effective {
				if !cmd.Flags().Changed("file") {
					file = ""
				}
				return showEffective(cmd.Context(), env, file, id, asJSON)
			}

			c, err := loadToShow(env, file, id)
			if err != nil {
				return err
			}

			if asJSON {
				return c.WriteJSON(env.Stdout)
			}

			return c.WriteText(env.Stdout)
		},
	}

	conffile.AddFlags(cmd, &file, &id)
	cmd.Flags().BoolVar(&effective, "effective", false, "print one keepalived.conf, with the found servers")
	return ui.WithJSONFlag(cmd, &asJSON)
}

// loadToShow loads a keepalived.conf, and prints its warnings and errors to stderr.
func loadToShow(env *ui.Env, file, id string) (*config.Config, error) {
	c, findings, err := parts.Load(file, config.Options{ID: id})
	if err != nil {
		return nil, &exit.Error{Status: config.StatusUnreadable, Err: err}
	}

	for _, f := range syntax.Shown(findings) {
		if f.Severity > syntax.Note {
			_ = conffile.PrintFinding(&ui.Printer{Out: env.Stderr}, f) // a warning must not stop the command
		}
	}

	return c, nil
}
