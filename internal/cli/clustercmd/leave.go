package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/net/control"
)

func newLeaveCommand(env *ui.Env) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Take this machine out of the cluster",
		Long: `Drain this server, pass its vote on, hand over the database and the trees that
it is the origin of, and leave. The machine then deletes its keys and its copy
of the cluster's state. If a step fails, it stays a member and serves again.`,
		Args: usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()
			return leaveCluster(ctx, env, s, force)
		}),
	}

	cmd.Flags().BoolVar(&force, "force", false, "leave even if a step fails, or the cluster can't be reached")
	return cmd
}

func leaveCluster(ctx context.Context, env *ui.Env, s *cluster.Session, force bool) (err error) {
	const anyway = "%w\nthis machine is still a member; --force leaves anyway"
	if err := s.CheckAddress(); force && errors.Is(err, cluster.ErrElsewhere) {
		return forgetCluster(env, s)
	} else if err != nil {
		return err
	}

	if !force && len(s.Roster().Machines) > 1 { // don't drain for a leave that can't succeed
		err = member.CheckLeave(s)
		if err == nil {
			_, err = census.Read(ctx, s)
		}
		if err != nil {
			return fmt.Errorf(anyway, err)
		}
	}

	client, err := local.Agent()
	if err != nil {
		return err
	}

	self := s.Self()
	drained, err := drainToLeave(ctx, len(s.Roster().Machines) == 1)
	var result member.LeaveResult
	if err == nil || force {
		err = client.Call(ctx, member.LeaveRoute, member.LeaveRequest{Force: force}, &result)
	}
	if force && errors.Is(err, local.ErrNoAgent) {
		result.Listed = len(s.Roster().Machines) > 1
		err = cluster.Wipe(s.Folder())
	}
	if err != nil {
		if drained {
			_, _ = local.CallDrain(context.WithoutCancel(ctx), http.MethodDelete) // a restart of the agent ends the drain too
		}
		return fmt.Errorf(anyway, err)
	}

	for _, skipped := range result.Skipped {
		fmt.Fprintf(env.Stderr, "warning: %s\n", skipped)
	}

	text := self.Name + " has left the cluster.\n"
	if drained {
		text += "It stays drained. To serve again: drover agent drain --cancel\n"
	}
	if result.Listed {
		text += "The others still list it. On a director: drover cluster remove " + self.ID + "\n"
	}

	return ui.NewPrinter(env).Printf("%s", text)
}

// forgetCluster deletes an identity that another machine may be using, and tells the cluster nothing.
func forgetCluster(env *ui.Env, s *cluster.Session) error {
	self := s.Self()
	if err := cluster.Wipe(s.Folder()); err != nil {
		return err
	}

	return ui.NewPrinter(env).Printf("This machine has forgotten the cluster, which still lists %s.\n"+
		"To take its place, join with --replace %s.\n",
		self.Name, self.ID)
}

// drainToLeave drains this server, and reports whether it has asked for that. The last machine of a cluster keeps
// serving. Connections that outlast drain_timeout don't hold the leave up, but a pool that can't spare the server does.
func drainToLeave(ctx context.Context, last bool) (requested bool, err error) {
	if last {
		return false, nil
	}

	s, err := local.CallDrain(ctx, http.MethodPost)

	// A conflict means that no director polls this agent.
	if refusal, ok := errors.AsType[*control.Error](err); ok && refusal.Status == http.StatusConflict {
		return false, nil
	}

	for _, director := range s.Directors {
		if director.Drain != nil && len(director.Drain.Kept) > 0 {
			return true, s.Err()
		}
	}

	return !errors.Is(err, local.ErrNoAgent), err
}
