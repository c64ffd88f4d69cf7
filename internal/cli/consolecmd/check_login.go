package consolecmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/console"
	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/text/input"
)

func newCheckLoginCommand(env *ui.Env) *cobra.Command {
	var state, passwordFile, file string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "check-login [USER]",
		Short: "Test logins by LDAP and Kerberos, step by step",
		Long: `Let the running console read its logins.conf, try each LDAP server, and read
the keytab. With USER, it also looks up that user and their role. No session
starts. The exit status is 1 if a step fails.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 0 && passwordFile != "" {
				return usage.Errorf("expected one USER")
			} else if len(args) > 0 && file != "" {
				return usage.Errorf("expected USER or --file, not both")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			check := console.LoginCheck{User: strings.Join(args, "")}
			if passwordFile != "" {
				if check.Password, err = input.ReadPassword(passwordFile); err != nil {
					return err
				} else if check.Password == "" {
					return fmt.Errorf("%s is empty: expected a password", passwordFile)
				}
			}

			var steps []directory.Step
			if file != "" {
				steps = append(steps, directory.CheckFile(file))
			} else if steps, err = console.NewShell(state).CheckLogin(cmd.Context(), check); err != nil {
				return consoleError(err)
			}

			if asJSON {
				err = ui.WriteJSON(env.Stdout, steps)
			} else {
				err = printLoginSteps(ui.NewPrinter(env), steps)
			}

			for _, s := range steps {
				if err == nil && s.Error != "" {
					err = errors.New("the step " + s.Name + " has failed")
				}
			}

			return err
		},
	}

	consoleStateFlag(cmd, &state)
	cmd.Flags().StringVar(&passwordFile, "password-file", "", "also try the user's password in this `FILE`")
	cmd.Flags().StringVarP(&file, "file", "f", "", "only read this `FILE`, without a console")

	return ui.WithJSONFlag(cmd, &asJSON)
}

func printLoginSteps(p *ui.Printer, steps []directory.Step) error {
	const width = 58 // what the first two columns leave of 80
	var rows [][]ui.Cell
	for _, s := range steps {
		result := ui.Cell{Text: "ok", Style: ui.Green}
		name := ui.Cell{Text: s.Name}

		if s.Error != "" {
			result = ui.Cell{Text: "FAILED", Style: ui.Red}
		}

		text := s.Detail + s.Error
		if s.Detail != "" && s.Error != "" {
			text = s.Detail + ": " + s.Error
		} else if s.Warning != "" {
			result = ui.Cell{Text: "WARN", Style: ui.Yellow}
			text = s.Warning
		}

		for _, line := range ui.WrapWords(text, width) {
			rows = append(rows, []ui.Cell{result, name, {Text: line}})
			result, name = ui.Cell{}, ui.Cell{}
		}
	}

	return p.Table(rows)
}
