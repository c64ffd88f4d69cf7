package servercmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newServerCommand returns `drover server`, with which an operator disables or enables real servers, or overrides their
// weights.
func newServerCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "server",
		Short: "Disable or enable real servers, or change their weights",
		Long: `Disable real servers, enable them again, or change their weights, without
editing the configuration. Such an override stays in force over restarts and
reloads until you clear it with "drover server enable", or its time is up.
"drover status" shows it. With connection_sync, other directors apply it too;
without, run the command on each of them.

SERVER is RIP or RIP:PORT, in all virtual servers, or with --service in one:
VIP:PORT, tcp/VIP:PORT, udp/VIP:PORT, sctp/VIP:PORT, mark/N.

The pools of this machine's proxies count too. There, SERVER may be a DNS name,
and --service takes the name of a pool. A disabled server keeps the clients that
have its cookie; "drover drain POOL SERVER" moves them too.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newDisableCommand(env), newEnableCommand(env), newWeightCommand(env), newForgetCommand(env))
	return cmd
}

// overrideFlags holds the flags that the subcommands of `drover server` share.
type overrideFlags struct {
	service, reason string
	lasts           time.Duration
}

func (f *overrideFlags) add(cmd *cobra.Command, lasting bool) {
	cmd.Flags().StringVar(&f.service, "service", "", "only in this virtual server or pool (default: in all)")
	cmd.Flags().StringVar(&f.reason, "reason", "", "reason, shown by drover status")
	if lasting {
		cmd.Flags().Var(units.Duration(&f.lasts, 0), "for",
			"how long it stays in force, such as 2h (default: until cleared)")
	}
}

func (f *overrideFlags) request(server string) (api.OverrideRequest, error) {
	r := api.OverrideRequest{
		ServerQuery: status.ServerQuery{VirtualServer: f.service, RealServer: server},
		Reason:      f.reason,
	}

	if f.lasts < 0 {
		return r, usage.Errorf("--for %v: expected a positive time, such as 2h", f.lasts)
	}
	if f.lasts > 0 {
		r.Until = time.Now().Add(f.lasts)
	}

	return r, nil
}

func newDisableCommand(env *ui.Env) *cobra.Command {
	cmd := overrideCommand(env, true, "SERVER", func(r *api.OverrideRequest, _ []string) (string, error) {
		yes := true
		r.Disabled = &yes
		return "disabled", nil
	})

	cmd.Use = "disable SERVER"
	cmd.Short = "Send a real server no new connections; open ones go on"
	cmd.Example = `  drover server disable 198.51.100.11 --reason "new kernel" --for 2h`

	return cmd
}

func newEnableCommand(env *ui.Env) *cobra.Command {
	cmd := overrideCommand(env, false, "SERVER", func(r *api.OverrideRequest, _ []string) (string, error) {
		r.Clear = true
		return "as configured", nil
	})

	cmd.Use = "enable SERVER"
	cmd.Short = "Clear the overrides of a real server"
	return cmd
}

func newWeightCommand(env *ui.Env) *cobra.Command {
	cmd := overrideCommand(env, true, "SERVER WEIGHT", func(r *api.OverrideRequest, args []string) (string, error) {
		weight, err := strconv.ParseInt(args[1], 10, 32)
		if err != nil || weight < 0 || weight > 65535 {
			return "", usage.Errorf("weight %q: expected 0 to 65535", args[1])
		}

		w := int32(weight)
		r.Weight = &w
		return fmt.Sprintf("weight %d", w), nil
	})

	cmd.Use = "weight SERVER WEIGHT"
	cmd.Short = "Give a real server another weight"
	return cmd
}

// overrideCommand returns a subcommand of `drover server` that overrides the real server named by
// its first argument. The callback fill completes the API request from the arguments, and returns
// the server's new state as text for the user.
func overrideCommand(
	env *ui.Env,
	lasting bool,
	arguments string,
	fill func(*api.OverrideRequest, []string) (string, error),
) *cobra.Command {
	var f overrideFlags
	cmd := &cobra.Command{
		Args: usage.ExactArgs(arguments, len(strings.Fields(arguments))),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, err := f.request(args[0])
			if err != nil {
				return err
			}

			what, err := fill(&r, args)
			if err != nil {
				return err
			}

			return override(cmd.Context(), env, r, what)
		},
	}

	f.add(cmd, lasting)
	return cmd
}

func override(ctx context.Context, env *ui.Env, r api.OverrideRequest, what string) error {
	client, err := local.Director()
	if err != nil {
		return err
	}

	servers, err := client.Override(ctx, r)
	for _, s := range servers {
		fmt.Fprintf(env.Stdout, "%s of %s: %s\n", s.RealServer, s.VirtualServer, what)
	}

	return overrideInProxies(ctx, env, r, what, err)
}
