// Package clustercmd implements `drover cluster`, which joins machines into a cluster and maintains it.
package clustercmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
)

// Command returns `drover cluster`, which joins machines into a cluster and looks after it.
func Command(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cluster",
		Short: "Join machines, so that they share state and fail over",
		Long: `The machines of a cluster share their state in etcd, which the agent runs on the
machines that Drover picks. Begin with init on a director: it prints the command
that joins the next machine.

Machines talk on TCP ports 7420 and 7421. Packets are forwarded whatever
happens to the cluster.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(
		newInitCommand(env),
		newTokenCommand(env),
		newJoinCommand(env),
		newStatusCommand(env),
		newLeaveCommand(env),
		newRemoveCommand(env),
		newPauseCommand(env),
		newResumeCommand(env),
		newBackupCommand(env),
		newRestoreCommand(env),
		newRecoverCommand(env),
		newSecretsCommand(env),
		newMoveCommand(env),
		newRotateCommand(env),
		newRotateCACommand(env),
	)

	return cmd
}

// withSession returns the RunE of a command that needs this machine to be in a cluster.
func withSession(env *ui.Env, run func(*cobra.Command, *cluster.Session, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		s, err := cluster.Open(cluster.Folder(env.Getenv))
		if errors.Is(err, cluster.ErrNotMember) {
			return fmt.Errorf("%w: run drover cluster init or join", err)
		} else if err != nil {
			return err
		}
		defer s.Close()

		return run(cmd, s, args)
	}
}

func newPauseCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "pause",
		Short: "Stop all automatic failover, on all machines",
		Long: `Stop all automatic failover until drover cluster resume. Health checks, VRRP,
locks and commands keep working. Run it on a director.`,
		Args: usage.NoArgs,
		RunE: setPaused(env, true, "The cluster is paused. To end that: drover cluster resume"),
	}
}

func newResumeCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "resume",
		Short: "Allow automatic failover again",
		Args:  usage.NoArgs,
		RunE:  setPaused(env, false, "The cluster acts by itself again."),
	}
}

func setPaused(env *ui.Env, paused bool, done string) func(*cobra.Command, []string) error {
	return withSession(env, func(cmd *cobra.Command, s *cluster.Session, _ []string) error {
		change := func(r *cluster.Roster) error {
			r.Paused = paused
			return nil
		}

		if _, err := s.ChangeRoster(cmd.Context(), change); err != nil {
			return err
		}

		return ui.NewPrinter(env).Printf("%s\n", done)
	})
}

func rolesText(roles []cluster.Role) string {
	var names []string
	for _, role := range roles {
		names = append(names, string(role))
	}
	return strings.Join(names, " and ")
}
