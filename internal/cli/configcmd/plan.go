package configcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/plan"
)

// newPlanCommand returns `drover plan`, which shows what a new keepalived.conf would change and break.
func newPlanCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var accept, asJSON bool
	cmd := &cobra.Command{
		Use:   "plan",
		Short: "Show what a new keepalived.conf would change and break",
		Long: `Compare a keepalived.conf with the configuration of the running director: show
what would change, and which open connections would end. Nothing is changed.

Exit status: 0 if no connection would be lost, or with --accept; 1 on an error;
2 if connections would end or persistent clients would move to other servers; 4
if the file can't be read.`,
		Example: "  drover plan -f new.conf &&\n    cp new.conf /etc/keepalived/keepalived.conf && drover reload",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			planned, err := makePlan(cmd.Context(), env, file, id)
			if err != nil {
				return err
			}

			if asJSON {
				err = ui.WriteJSON(env.Stdout, planned)
			} else {
				err = drawPlan(ui.NewPrinter(env), planned)
			}
			if err == nil && planned.Connections+planned.Persistent > 0 && !accept {
				return &exit.Error{Status: 2}
			}

			return err
		},
	}

	conffile.AddFlags(cmd, &file, &id)
	cmd.Flags().BoolVar(&accept, "accept", false, "exit with 0 even if connections would be lost")
	return ui.WithJSONFlag(cmd, &asJSON)
}

func makePlan(ctx context.Context, env *ui.Env, file, id string) (*plan.Plan, error) {
	next, err := loadToShow(env, file, id)
	if err != nil {
		return nil, err
	}

	client, err := local.Director()
	if err != nil {
		return nil, err
	}

	var model config.Block
	now, err := client.Status(ctx)
	if err == nil {
		model, err = client.Config(ctx)
	}
	if errors.Is(err, api.ErrNotRunning) {
		now = &status.Snapshot{}
		err = nil
	}
	if err != nil {
		return nil, err
	}

	return plan.MakeLive(now, model, next)
}

func drawPlan(p *ui.Printer, planned *plan.Plan) error {
	signs := map[string]string{
		"new":     p.Styled(ui.Green, "+"),
		"gone":    p.Styled(ui.Red, "-"),
		"changed": p.Styled(ui.Yellow, "~"),
	}

	for _, c := range planned.Changes {
		if err := p.Printf("%s %s\n", signs[c.Change], p.Styled(ui.Bold, c.Name)); err != nil {
			return err
		}

		for _, detail := range c.Details {
			if err := p.Printf("    %s\n", detail); err != nil {
				return err
			}
		}
	}

	if len(planned.Others) > 0 {
		if err := p.Printf("%s global settings and VRRP\n", signs["changed"]); err != nil {
			return err
		}
	}

	for _, detail := range planned.Others {
		if err := p.Printf("    %s\n", detail); err != nil {
			return err
		}
	}

	for _, vip := range planned.VIPsNew {
		if err := p.Printf("%s VIP %s: add this address to the director\n", signs["new"], vip); err != nil {
			return err
		}
	}

	for _, vip := range planned.VIPsGone {
		if err := p.Printf("%s VIP %s is no longer served\n", signs["gone"], vip); err != nil {
			return err
		}
	}

	summary := fmt.Sprintf("%s would change, %s would not",
		human.Count(len(planned.Changes), "virtual server"), human.Number(uint64(planned.Unchanged)))
	loss := p.Styled(ui.Green, "no connection would be lost")
	if planned.Connections+planned.Persistent > 0 {
		loss = p.Styled(ui.Red, fmt.Sprintf("%s would end, %s would move",
			human.Count(planned.Connections, "connection"), human.Count(planned.Persistent, "persistent client")))
	}

	return p.Printf("%s: %s\n", summary, loss)
}
