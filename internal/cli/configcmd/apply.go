package configcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/units"
)

// An applier holds the flags of `drover config apply`.
type applier struct {
	env            *ui.Env
	request        api.ApplyRequest
	within         time.Duration
	accept, asJSON bool
}

func newApplyCommand(env *ui.Env) *cobra.Command {
	a := &applier{env: env}
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Replace the running director's keepalived.conf",
		Long: `Check FILE, show what it changes, write it over the director's keepalived.conf
and put it in force, also in a proxy that reads the same file. If FILE has new
errors, or the proxy refuses it, nothing changes.

With --confirm, the director goes back to the old configuration unless you run
"drover config confirm" in time. It also does so if it restarts before that.

If the directors share their configuration ("drover config share"), FILE is
checked on all of them, and put in force on all or on none.

Exit status: 0 if FILE is in force; 1 if it was refused, or on an error; 2 if
connections would end and --accept is missing; 4 if FILE can't be read.`,
		Example: `  drover config get > new.conf && vi new.conf
  drover config apply new.conf --confirm 2m --reason "add rs3"
  drover config confirm`,
		Args: usage.ExactArgs("FILE", 1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if cmd.Flags().Changed("confirm") && (a.within < time.Second || a.within > api.MaxConfirmTimeout) {
				return usage.Errorf("--confirm %v: expected a time from 1s to 24h", a.within)
			}

			a.request.ConfirmSeconds = int(a.within.Seconds())
			if a.request.Text, err = readDraft(args[0]); err != nil {
				return &exit.Error{Status: config.StatusUnreadable, Err: err}
			}

			return a.run(cmd.Context(), args[0])
		},
	}

	cmd.Flags().Var(units.Duration(&a.within, 0), "confirm", "roll back unless confirmed within this time, such as 2m")
	cmd.Flags().IntVar(&a.request.Version, "if-version", 0, "refuse unless the director's file is still at this version")
	cmd.Flags().StringVar(&a.request.Reason, "reason", "", "reason, shown by drover config history")
	cmd.Flags().BoolVar(&a.request.Local, "local", false, "change only this director, like an edit by hand")
	cmd.Flags().BoolVar(&a.accept, "accept", false, "apply it even if connections would be lost")

	return ui.WithJSONFlag(cmd, &a.asJSON)
}

func readDraft(file string) (string, error) {
	text, err := input.ReadFile(file, configfile.LargestText)
	if err != nil {
		return "", err
	}
	if !utf8.ValidString(text) {
		text, _ = charset.Decode(text)
	}
	if !utf8.ValidString(text) {
		return "", fmt.Errorf("%s: expected text in UTF-8", file)
	}

	return text, nil
}

func (a *applier) run(ctx context.Context, file string) error {
	client, err := local.Director()
	if err != nil {
		return err
	}

	history, err := client.ConfigHistory(ctx)
	if err != nil {
		return err
	}

	if a.request.Version == 0 {
		a.request.Version = history.Version
	}

	if err := a.check(ctx, client, strings.NewReplacer(history.File+":", file+":")); err != nil {
		return err
	}

	planned, err := client.PlanConfig(ctx, a.request.Draft)
	if err == nil && !a.asJSON {
		err = drawPlan(ui.NewPrinter(a.env), planned)
	}
	if err != nil {
		return err
	}
	if planned.Connections+planned.Persistent > 0 && !a.accept {
		return &exit.Error{Status: 2, Err: errors.New("nothing was changed: drain the servers first, or add --accept")}
	}

	state, err := client.ApplyConfig(ctx, a.request)
	if err != nil {
		return err
	}

	return reportConfig(ctx, a.env, client, state, a.asJSON)
}

// check has the director check the new keepalived.conf, and prints the warnings and errors with the user's file name in
// place of the director's. It fails if the director would refuse the file.
func (a *applier) check(ctx context.Context, client *api.Client, rename *strings.Replacer) error {
	checked, err := client.CheckConfig(ctx, a.request.Draft)
	if err != nil {
		return err
	}

	for _, f := range checked.Findings {
		if f.Severity != "note" && (checked.Refusal == nil || f.String() != checked.Refusal.Message) {
			fmt.Fprintf(a.env.Stderr, "%s: %s\n", f.Severity, rename.Replace(f.String()))
		}
	}

	if checked.Refusal != nil {
		return errors.New(rename.Replace(checked.Refusal.Message))
	}

	return nil
}

// reportConfig prints which version is in force after a change, and which items the data path has refused.
func reportConfig(ctx context.Context, env *ui.Env, client *api.Client, state *configfile.ConfigState, asJSON bool) error {
	s, err := client.Status(ctx)
	if err != nil {
		return err
	}
	if s.Frozen() {
		return fmt.Errorf("version %d is read, but the data path can't be changed; the director keeps trying: %s",
			state.InForce, s.DataPathError)
	}

	for _, line := range view.LeftOut(s) {
		fmt.Fprintln(env.Stderr, line)
	}

	if asJSON {
		return ui.WriteJSON(env.Stdout, state)
	}

	return drawState(ui.NewPrinter(env), state)
}
