package failovercmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
)

// newBGPCommand returns `drover bgp`, for a director that announces its VIPs to routers.
func newBGPCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bgp",
		Short: "Show the routes that this director announces, or drain it",
		Args:  usage.NoSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newBGPStatus(env), newBGPDrain(env), newBGPResume(env))
	return cmd
}

func newBGPStatus(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the BGP sessions, and which VIPs are announced",
		Args:  usage.NoArgs,
	}
	return withBGP(env, cmd, readBGP)
}

func readBGP(ctx context.Context, c *api.Client) (*status.BGP, error) {
	s, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	if s.BGP == nil {
		return nil, errors.New("the configuration has no bgp block")
	}

	return s.BGP, nil
}

func newBGPDrain(env *ui.Env) *cobra.Command {
	var force, noWait bool
	var reason string
	cmd := withBGP(env, &cobra.Command{Args: usage.NoArgs}, func(ctx context.Context, c *api.Client) (*status.BGP, error) {
		b, err := c.DrainDirector(ctx, force, reason)
		if err != nil || noWait {
			return b, err
		}
		return awaitDrained(ctx, env.Stderr, b, func() (*status.BGP, error) { return readBGP(ctx, c) })
	})

	cmd.Use = "drain"
	cmd.Short = "Withdraw this director's routes, so that the others take over"

	cmd.Long = `Withdraw this director's routes. The routers move its clients to the other
directors, and no connection breaks. The drain lasts until "drover bgp resume",
also through a restart.

It is refused unless another director announces the VIPs and has this one's
connections.

With FULLNAT, the servers go on replying to this director. So it announces its
local addresses until their last connection ends, and the command waits for
that. If you interrupt it, the drain goes on.`

	cmd.Example = `  drover bgp drain --reason "new kernel"`
	cmd.Flags().BoolVar(&force, "force", false, "drain even if connections would break")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "don't wait for the last FULLNAT connection")
	cmd.Flags().StringVar(&reason, "reason", "", "reason, shown by drover status and drover changes")

	return cmd
}

func newBGPResume(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "resume",
		Short: "Announce this director's routes again after a drain",
		Args:  usage.NoArgs,
	}

	return withBGP(env, cmd, func(ctx context.Context, c *api.Client) (*status.BGP, error) {
		return c.ResumeDirector(ctx)
	})
}

// withBGP makes cmd send a request to the director, and print the resulting state.
func withBGP(env *ui.Env, cmd *cobra.Command, request func(context.Context, *api.Client) (*status.BGP, error)) *cobra.Command {
	return ui.WithResult(env, cmd, func([]string) (*status.BGP, error) {
		client, err := local.Director()
		if err != nil {
			return nil, err
		}
		return request(cmd.Context(), client)
	}, func(_ *ui.Printer, b *status.BGP) error { return printBGP(ui.NewScreen(env, cmd, false), b) })
}

func printBGP(out *ui.Screen, b *status.BGP) error {
	if d := b.Drain; d != nil {
		text := "This director is drained"
		if b.Draining {
			text = "This director is being drained"
		}
		if d.By != "" {
			text += " by " + d.By
		}
		if d.Reason != "" {
			text += ": " + d.Reason
		}

		out.Line(ui.Cell{Text: problem.OneLine(text), Style: ui.Yellow})
		if b.Draining {
			out.Line(ui.Cell{Text: drainProgress(b), Style: ui.Yellow})
		}

		out.Gap()
	}

	ShowBGP(out, time.Now(), b, len(b.Routes))
	return out.Err
}

// ShowBGP prints the sessions, and the routes if there are no more than most.
func ShowBGP(out *ui.Screen, now time.Time, b *status.BGP, most int) {
	state := func(good bool, yes, no string) ui.Cell {
		if good {
			return ui.Cell{Text: yes, Style: ui.Green}
		}
		return ui.Cell{Text: no, Style: ui.Red}
	}

	rows := [][]ui.Cell{ui.Header("BGP NEIGHBOR", "AS", "STATE", "FOR", "ROUTES", "")}
	for _, n := range b.Neighbors {
		rows = append(rows, []ui.Cell{
			{Text: n.Address.String(), Style: ui.Bold},
			{Text: fmt.Sprint(n.AS)},
			state(n.Up, "up", "down"),
			{Text: human.Duration(now.Sub(n.Since))},
			{Text: strconv.Itoa(n.Routes)},
			{Text: problem.OneLine(n.Reason)},
		})
	}

	out.Table(rows, 2)
	if len(b.Local) > 0 {
		out.Gap()
		out.Table(localRows(b.Local), 2)
	}

	if len(b.Routes) == 0 || len(b.Routes) > most {
		return
	}

	rows = [][]ui.Cell{ui.Header("VIP", "ROUTE", "FOR", "")}
	for _, r := range b.Routes {
		route := state(r.Announced, "announced", "withdrawn")
		if r.LastResort {
			route = state(false, "", "last resort")
		}

		rows = append(rows, []ui.Cell{
			{Text: r.VIP.String(), Style: ui.Bold},
			route,
			{Text: human.Duration(now.Sub(r.Since))},
			{Text: problem.OneLine(r.Reason)},
		})
	}

	out.Gap()
	out.Table(rows, 2)
}
