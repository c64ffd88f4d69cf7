package datapathcmd

import (
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
)

// newRestoreCommand returns `drover restore`, which replaces the data path's configuration with the output of `drover
// save`.
func newRestoreCommand(env *ui.Env, runLine Runner) *cobra.Command {
	var boot bool
	cmd := &cobra.Command{
		Use:   "restore [FILE]",
		Short: "Replace the whole configuration with the output of drover save",
		Long: `Replace the whole configuration of the data path with the output of "drover
save", read from FILE or from the standard input. Drover checks all lines first
and applies them as one transaction: after any error nothing has changed.
Connections of servers that are still there go on. If no data path is loaded,
this command loads it. It refuses a text that is cut off or has no rule.

With --boot, as in the units, a data path that is already loaded stays as it is.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := ""
			text := env.Stdin
			if len(args) == 1 && args[0] != "-" {
				file, err := os.Open(args[0])
				if err != nil {
					return &exit.Error{Status: 2, Err: err}
				}
				defer file.Close()

				name = args[0]
				text = file
			}

			saved, err := rules.ReadSaved(name, text)
			if err != nil {
				return operation.WithExitStatus(err)
			}

			onlyRealServer := saved.Boot.RealServer != nil && !saved.Boot.ForDirector()
			if saved.Empty() && !boot && !onlyRealServer {
				return operation.WithExitStatus(rules.ErrNoRules)
			}

			if saved.Boot.Any() {
				return restoreMachine(cmd, env, runLine, boot, saved)
			}
			if boot && loadedAlready(env) {
				return nil
			}

			return restoreRules(cmd, env, saved.Text())
		},
	}

	cmd.Flags().BoolVar(&boot, "boot", false, "leave a data path that is loaded already as it is")
	return operation.WithReasonFlag(cmd)
}

// restoreRules loads the data path if there is none, and unloads it again if the rules are refused.
func restoreRules(cmd *cobra.Command, env *ui.Env, text rules.SavedText) error {
	if strings.TrimSpace(text.Text) == "" { // only with --boot, where there is no table to lose
		text.Text = rules.Defaults
	}

	err := operation.Change(cmd, env, api.Restore, text)
	if operation.RefusalOf(err).Code != api.CodeNotLoaded {
		return err
	}

	loaded, err := admin.Load(env.Stderr, datapath.Options{})
	if err != nil {
		return err
	}

	err = operation.Change(cmd, env, api.Restore, text)
	if err != nil && !loaded.Already {
		return errors.Join(err, active.Unload())
	}

	return err
}
