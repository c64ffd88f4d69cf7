package configcmd

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// editCommands returns the subcommands of `drover config` that need the running director.
func editCommands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newGetCommand(env), newApplyCommand(env), newHistoryCommand(env),
		newDecisionCommand(env, "confirm", "Keep a configuration that was applied with --confirm",
			(*api.Client).ConfirmConfig),
		newDecisionCommand(env, "rollback", "Undo a configuration that is not confirmed yet",
			(*api.Client).RollbackConfig),
	}
}

func newGetCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "get [VERSION]",
		Short: "Print the running director's keepalived.conf, without secrets",
		Long: `Print the director's keepalived.conf, or an earlier version of it. Placeholders
such as ***7.2*** stand for passwords and tokens. "drover config apply" on the
same director puts the secrets back.`,
		Example: "  drover config get 7 > old.conf && drover config apply old.conf",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			version := 0
			if len(args) > 0 {
				version, err = strconv.Atoi(args[0])
				if err != nil || version < 1 || len(args) > 1 {
					return usage.Errorf(`expected one number from "drover config history"`)
				}
			}

			client, err := local.Director()
			if err != nil {
				return err
			}

			t, err := client.ConfigText(cmd.Context(), version)
			if err == nil {
				_, err = fmt.Fprint(env.Stdout, t.Text)
			}

			return err
		},
	}
}

type configDecider func(*api.Client, context.Context, api.Decision) (*configfile.ConfigState, error)

func newDecisionCommand(env *ui.Env, name, short string, decide configDecider) *cobra.Command {
	var d api.Decision
	var asJSON bool
	cmd := &cobra.Command{
		Use:   name,
		Short: short,
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := local.Director()
			if err != nil {
				return err
			}

			history, err := client.ConfigHistory(cmd.Context())
			if err != nil {
				return err
			}
			if history.Trial != nil {
				d.Version = history.Trial.Version
			}

			state, err := decide(client, cmd.Context(), d)
			if err != nil {
				return err
			}

			return reportConfig(cmd.Context(), env, client, state, asJSON)
		},
	}

	cmd.Flags().StringVar(&d.Reason, "reason", "", "reason, shown by drover changes")
	return ui.WithJSONFlag(cmd, &asJSON)
}

func newHistoryCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "history",
		Short: "List the last versions of the director's keepalived.conf",
		Args:  usage.NoArgs,
	}

	return ui.WithResult(env, cmd, func([]string) (*configfile.ConfigHistory, error) {
		client, err := local.Director()
		if err != nil {
			return nil, err
		}
		return client.ConfigHistory(cmd.Context())
	}, drawHistory)
}

func drawHistory(p *ui.Printer, h *configfile.ConfigHistory) error {
	rows := [][]ui.Cell{ui.Header("VERSION", "TIME", "HOW", "BY", "REASON")}
	for _, v := range h.Versions {
		if v.Director != "" {
			v.By += " on " + v.Director
		}

		rows = append(rows, []ui.Cell{
			{Text: strconv.Itoa(v.Number), Right: true},
			{Text: walltime.Format(v.Time)},
			{Text: v.How},
			{Text: v.By},
			{Text: v.Reason},
		})
	}

	if err := p.Table(rows); err != nil {
		return err
	}

	return drawState(p, &h.ConfigState)
}

func drawState(p *ui.Printer, s *configfile.ConfigState) error {
	text := fmt.Sprintf("version %d is in force\n", s.InForce)
	if s.Version != s.InForce {
		text += fmt.Sprintf("the file has version %d: \"drover reload\" puts it in force\n", s.Version)
	}

	if t := s.Trial; t != nil {
		text += p.Styled(ui.Yellow, fmt.Sprintf(`run "drover config confirm" by %s, or version %d comes back`,
			t.Until.Local().Format(time.TimeOnly), t.Back)) + "\n"
	}

	if err := p.Printf("%s", text); err != nil {
		return err
	}

	return drawDirectors(p, s.Directors)
}
