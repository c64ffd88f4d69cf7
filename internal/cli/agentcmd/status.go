package agentcmd

import (
	"encoding/json"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon"
)

// newStatusCommand returns `drover agent status`, which shows the parts that the agent runs and their problems.
func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show which parts the agent runs, and what is wrong",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := local.Agent()
			if err != nil {
				return err
			}

			if asJSON {
				var raw json.RawMessage
				if err := client.Do(cmd.Context(), "GET", "/v1/status", nil, &raw); err != nil {
					return err
				}
				return ui.WriteJSON(env.Stdout, raw)
			}

			var s daemon.Snapshot
			if err := client.Do(cmd.Context(), "GET", "/v1/status", nil, &s); err != nil {
				return err
			}

			return drawStatus(ui.NewPrinter(env), &s)
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

var partStyles = map[string]ui.Style{"running": ui.Green, "failed": ui.Red, "stuck": ui.Red, "off": ui.Faint}

func drawStatus(p *ui.Printer, s *daemon.Snapshot) error {
	if err := p.Printf("Agent: %s, up %s\n", s.Config, human.Duration(time.Since(s.Started))); err != nil {
		return err
	}

	for _, f := range s.Findings {
		if err := p.Printf("%s\n", p.Styled(ui.Red, f)); err != nil {
			return err
		}
	}

	if err := drawWarnings(p, s); err != nil {
		return err
	}

	rows := [][]ui.Cell{ui.Header("part", "state", "since")}
	for _, part := range s.Parts {
		since := ""
		if !part.Since.IsZero() {
			since = human.Duration(time.Since(part.Since))
		}

		rows = append(rows, []ui.Cell{
			{Text: part.Name},
			{Text: part.State, Style: partStyles[part.State]},
			{Text: since},
		})
	}

	if err := p.Printf("\n"); err != nil {
		return err
	}

	if err := p.Table(rows); err != nil {
		return err
	}

	for _, part := range s.Parts {
		if part.Error != "" {
			if err := p.Printf("\n%s: %s\n", part.Name, p.Styled(ui.Red, part.Error)); err != nil {
				return err
			}
		}
	}

	return nil
}

func drawWarnings(p *ui.Printer, s *daemon.Snapshot) error {
	for _, w := range s.Warnings {
		if err := p.Printf("%s: %s\n", p.Styled(ui.Yellow, "warning"), w); err != nil {
			return err
		}
	}
	return nil
}
