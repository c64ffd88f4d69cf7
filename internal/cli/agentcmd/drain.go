package agentcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/report"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// newDrainCommand returns `drover agent drain`, which asks the directors to drain this server and waits for that.
func newDrainCommand(env *ui.Env) *cobra.Command {
	var cancel, keepRoles bool
	cmd := &cobra.Command{
		Use:   "drain",
		Short: "Ask the directors to drain this server, and wait for it",
		Long: `Ask the directors to send this server no new connections, and wait up to
drain_timeout for the open ones to end. The drain lasts until --cancel, or until
the agent starts again. A pool keeps a server that it can't spare.

With "failover auto", the database's primary and a tree's origin first move to
another server. With --keep-roles they stay, as suits a restart of the web
server. A pool that keeps this server is then named, but is no failure.

Exit status: 0 if the server is drained, 1 if it is not.`,
		Example: "  drover agent drain && systemctl restart nginx; drover agent drain --cancel",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case cancel:
				return cancelDrain(cmd.Context(), env)
			case keepRoles:
				return drainInPlace(cmd.Context(), env)
			default:
				return handOverAndDrain(cmd.Context(), env)
			}
		},
	}

	cmd.Flags().BoolVar(&cancel, "cancel", false, "take new connections again")
	cmd.Flags().BoolVar(&keepRoles, "keep-roles", false, "stay the database's primary and the trees' origin")
	return cmd
}

func cancelDrain(ctx context.Context, env *ui.Env) error {
	if _, err := local.CallDrain(ctx, http.MethodDelete); err != nil {
		return err
	}
	warnIfFailed(env, markAway(ctx, http.MethodDelete))

	return ui.NewPrinter(env).Printf("This server no longer asks to be drained.\n")
}

// handOverAndDrain moves the database's primary and the trees' origin to other servers, and then drains this server.
func handOverAndDrain(ctx context.Context, env *ui.Env) error {
	p := ui.NewPrinter(env)

	// The server is drained even if the primary can't move, so stepDownErr is returned only after the drain.
	move, stepDownErr := stepDown(ctx)
	if move.Changed {
		_ = p.Printf("%s is the database's primary now.\n", move.To) // the drain matters more
	}
	reportHandOver(ctx, env)

	s, drainErr := local.CallDrain(ctx, http.MethodPost)
	if s.Leaving {
		warnIfFailed(env, markAway(ctx, http.MethodPut))
	}
	if err := cmp.Or(stepDownErr, drainErr); err != nil {
		return err
	}

	if err := s.Err(); err != nil {
		if s.Leaving {
			return fmt.Errorf("%w; the request stands until drover agent drain --cancel", err)
		}
		return err
	}

	return p.Printf("This server is drained. To serve again: drover agent drain --cancel\n")
}

// drainInPlace drains this server, which stays the database's primary and the trees' origin.
func drainInPlace(ctx context.Context, env *ui.Env) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}

	var s report.DrainStatus
	if err := client.Call(ctx, "POST /v1/drain", report.DrainRequest{KeepRoles: true}, &s); err != nil {
		return err
	}

	p := ui.NewPrinter(env)
	for _, d := range s.Directors {
		if d.Drain != nil && len(d.Drain.Kept) > 0 {
			_ = p.Paragraph(ui.Plain, d.Name+" keeps this server in "+strings.Join(d.Drain.Kept, ", ")+".", "  ")
			d.Drain.Kept = nil
		}
	}

	if err := s.Err(); err != nil {
		return fmt.Errorf("%w; to serve again: drover agent drain --cancel", err)
	}

	return p.Printf("The drain is in force. To serve again: drover agent drain --cancel\n")
}

// untilStopped returns a context that ends at SIGINT. At SIGTERM it first asks the directors to
// drain this server, and ends after the drain. The agent's parts keep running meanwhile.
func untilStopped(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(ctx, unix.SIGINT)
	ctx, end := context.WithCancel(ctx)
	terms := make(chan os.Signal, 1)
	signal.Notify(terms, unix.SIGTERM)

	go func() {
		select {
		case <-terms:
			_, _ = stepDown(ctx) // the part logs the result
			_, _ = handOverTrees(ctx)
			_, _ = local.CallDrain(ctx, http.MethodPost) // the part logs the result; without a directors block it fails at once
			_ = markAway(ctx, http.MethodPut)
			end()
		case <-ctx.Done():
		}
	}()

	return ctx, func() {
		signal.Stop(terms)
		end()
		stop()
	}
}
