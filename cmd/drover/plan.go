package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/plan"
)

// newPlanCommand returns `drover plan`, which shows what a new keepalived.conf would change and break.
func newPlanCommand(env *environment) *cobra.Command {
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
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			planned, err := makePlan(cmd.Context(), env, file, id)
			if err != nil {
				return err
			}
			if asJSON {
				err = writeJSON(env.stdout, planned)
			} else {
				err = drawPlan(newPrinter(env), planned)
			}
			if err == nil && planned.Connections+planned.Persistent > 0 && !accept {
				return &exitError{status: 2}
			}
			return err
		},
	}
	configFlags(cmd, &file, &id)
	cmd.Flags().BoolVar(&accept, "accept", false, "exit with 0 even if connections would be lost")
	return withJSONFlag(cmd, &asJSON)
}

func makePlan(ctx context.Context, env *environment, file, id string) (*plan.Plan, error) {
	next, err := loadToShow(env, file, id)
	if err != nil {
		return nil, err
	}
	client, err := directorClient()
	if err != nil {
		return nil, err
	}
	var model config.Block
	now, err := client.Status(ctx)
	if err == nil {
		model, err = client.Config(ctx)
	}
	if errors.Is(err, api.ErrNotRunning) {
		now, err = &status.Snapshot{}, nil
	}
	if err != nil {
		return nil, err
	}
	return plan.MakeLive(now, model, next)
}

func drawPlan(p *printer, planned *plan.Plan) error {
	signs := map[string]string{"new": p.in(green, "+"), "gone": p.in(red, "-"), "changed": p.in(yellow, "~")}
	for _, c := range planned.Changes {
		if err := p.printf("%s %s\n", signs[c.Change], p.in(bold, c.Name)); err != nil {
			return err
		}
		for _, detail := range c.Details {
			if err := p.printf("    %s\n", detail); err != nil {
				return err
			}
		}
	}
	if len(planned.Others) > 0 {
		if err := p.printf("%s global settings and VRRP\n", signs["changed"]); err != nil {
			return err
		}
	}
	for _, detail := range planned.Others {
		if err := p.printf("    %s\n", detail); err != nil {
			return err
		}
	}
	for _, vip := range planned.VIPsNew {
		if err := p.printf("%s VIP %s: add this address to the director\n", signs["new"], vip); err != nil {
			return err
		}
	}
	for _, vip := range planned.VIPsGone {
		if err := p.printf("%s VIP %s is no longer served\n", signs["gone"], vip); err != nil {
			return err
		}
	}
	summary := fmt.Sprintf("%s would change, %s would not", plural(len(planned.Changes), "virtual server"), countText(uint64(planned.Unchanged)))
	loss := p.in(green, "no connection would be lost")
	if planned.Connections+planned.Persistent > 0 {
		loss = p.in(red, fmt.Sprintf("%s would end, %s would move", plural(planned.Connections, "connection"), plural(planned.Persistent, "persistent client")))
	}
	return p.printf("%s: %s\n", summary, loss)
}
