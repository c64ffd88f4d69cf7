package clustercmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
)

func newRecoverCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "recover",
		Short: "Get the quorum back when most voters are lost",
		Long: `Rebuild etcd from this director's own data, with this director as the only
voter. The other machines drop their data and come back by themselves. The
cluster is paused afterwards, because the last changes may be missing.

Run it on one director only, and only if the lost voters are really down. If
they are merely cut off and have a director, there will be two clusters.

With a quorum, it only settles conflicting versions in this director's favour.`,
		Args: usage.NoArgs,
		RunE: withSession(env, func(cmd *cobra.Command, _ *cluster.Session, _ []string) error {
			return recoverCluster(
				cmd.Context(),
				env,
				member.RecoverRequest{},
				errors.New("the cluster has a quorum: there is nothing to recover"),
			)
		}),
	}
}

// recoverCluster has the agent rebuild etcd. It returns notNeeded if the cluster has a quorum.
func recoverCluster(ctx context.Context, env *ui.Env, request member.RecoverRequest, notNeeded error) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}

	var done member.Recovery
	switch err := client.Call(ctx, member.RecoverRoute, request, &done); {
	case err != nil:
		return err
	case done == member.NotNeeded:
		return notNeeded
	case done == member.Overruled:
		return ui.NewPrinter(env).Printf("This director's versions have replaced the conflicting ones.\n")
	}

	return ui.NewPrinter(env).Printf(`The cluster has a quorum again, and is paused. Next:

  drover cluster status       the machines that run come back in a few seconds
  drover cluster remove NAME  for each machine that is gone for good
  drover mariadb status       on a database server, to check its primary
  drover cluster resume
`)
}
