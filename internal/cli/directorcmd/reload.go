package directorcmd

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/proxycmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// newReloadCommand returns `drover reload`, which makes the director reread its configuration. Unlike SIGHUP, it
// reports the result.
func newReloadCommand(env *ui.Env) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "reload",
		Short: "Tell the director to read its configuration again",
		Long: `Tell the director to read its configuration again, as SIGHUP does, and wait
until the new one is in force. A configuration that can't be used is refused,
and the old one stays in force. If only some entries can't be used, such as a
real server with a multicast address, they are left out and reported. The
machine's proxies read their files too.

Exit status: 0 if the new configuration is in force, even if entries were left
out; 1 if it was refused, the data path can't be changed, or neither a director
nor a proxy runs.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			followUnit(env)
			ctx := control.WithReason(cmd.Context(), reason)
			return proxycmd.ReloadAll(ctx, env, reloadDirector(ctx, env))
		},
	}

	cmd.Flags().StringVar(&reason, "reason", "", "reason, shown by drover changes")
	return cmd
}

func reloadDirector(ctx context.Context, env *ui.Env) error {
	client, err := local.Director()
	if err != nil {
		return err
	}

	if err := client.Reload(ctx); err != nil {
		return err
	}

	s, err := client.Status(ctx)
	if err != nil {
		return err
	}
	if s.Frozen() {
		return fmt.Errorf("%s is read, but not in force: the data path can't be changed; the director keeps trying: %s",
			s.Config, s.DataPathError)
	}

	but := ""
	if n := len(s.LeftOut); n > 0 {
		but = ", except for " + human.Count(n, "item")
	}

	_, err = fmt.Fprintf(env.Stdout, "%s is in force%s: %s, %d new, %d gone, after %v\n", s.Config, but,
		human.Count(len(s.VirtualServers), "virtual server"), s.Reload.Added, s.Reload.Removed,
		s.Reload.Took.Round(time.Millisecond))
	for _, line := range view.LeftOut(s) {
		fmt.Fprintln(env.Stdout, line)
	}

	return err
}

// followUnit moves the ExecReload of a systemd unit to the network namespace of the unit's director. systemd names that
// process in MAINPID.
func followUnit(env *ui.Env) {
	if pid, err := strconv.Atoi(env.Getenv("MAINPID")); err == nil && env.MayDropRoot {
		_ = namespace.Enter(fmt.Sprintf("/proc/%d/ns/net", pid)) // the reload then says that no director runs here
	}
}
