package clustercmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
)

// restoreFlags holds the flags of `drover cluster restore`.
type restoreFlags struct {
	agent        clusterAgent
	force        bool
	passwordFile string
}

var errHasQuorum = errors.New("the cluster has a quorum: add --force to replace its state with the backup's")

func newRestoreCommand(env *ui.Env) *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use:   "restore [FILE]",
		Short: "Rebuild the cluster from a backup",
		Long: `Rebuild etcd from a backup, by default this director's newest, as recover does
from its data. Members, revocations and configuration don't go back in time:
every machine has their newest signed versions.

On a new machine with a lost director's address, FILE is that director's export.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.restore(cmd.Context(), env, args)
		},
	}

	cmd.Flags().BoolVar(&f.force, "force", false, "restore although the cluster has a quorum")
	cmd.Flags().StringVar(&f.passwordFile, "password-file", "", "`FILE` with the password of an export")
	f.agent.addFlags(cmd.Flags())

	return cmd
}

func (f *restoreFlags) restore(ctx context.Context, env *ui.Env, args []string) error {
	folder := cluster.Folder(env.Getenv)
	file, err := backupToRestore(folder, args)
	if err != nil {
		return err
	}

	if member.IsExport(file) {
		return f.restoreExport(ctx, env, folder, file)
	}

	s, err := cluster.Open(folder)
	if errors.Is(err, cluster.ErrNotMember) {
		return errors.New("a new machine needs a director's export: restore this file on a director")
	}
	if err == nil {
		s.Close()
	}

	return recoverCluster(ctx, env, member.RecoverRequest{Snapshot: file, Force: f.force}, errHasQuorum)
}

// restoreExport restores a director's export. A machine that is in no cluster first takes that director's place.
func (f *restoreFlags) restoreExport(ctx context.Context, env *ui.Env, folder, export string) error {
	notNeeded := errHasQuorum
	isNewMachine := member.CheckOutside(folder) == nil
	if isNewMachine {
		if err := importDirector(ctx, env, &f.agent, export, f.passwordFile); err != nil {
			return err
		}

		// If the cluster has a quorum, the other voters have the state, and the import was all that was needed.
		notNeeded = nil
	}

	snapshot, err := member.Unpack(export, folder)
	if isNewMachine && errors.Is(err, member.ErrOutsideEtcd) {
		return nil
	}
	if err != nil {
		return err
	}
	defer os.Remove(snapshot) //nolint:errcheck // a leftover is replaced next time

	return recoverCluster(ctx, env, member.RecoverRequest{Snapshot: snapshot, Force: f.force}, notNeeded)
}

// backupToRestore returns the absolute path of the backup that the arguments name, or of the newest.
func backupToRestore(folder string, args []string) (string, error) {
	for _, b := range member.Backups(folder) {
		if len(args) == 0 || args[0] == filepath.Base(b.File) {
			return filepath.Abs(b.File)
		}
	}

	if len(args) == 0 {
		return "", errors.New("this machine has no backups: copy one from a voter, and name it")
	}

	if err := member.CheckBackup(args[0]); err != nil {
		return "", err
	}

	return filepath.Abs(args[0])
}

// importDirector installs the identity from an export, and waits until its agent runs with it.
func importDirector(ctx context.Context, env *ui.Env, agent *clusterAgent, file, passwordFile string) error {
	if passwordFile == "" {
		return usage.Errorf("%s is an export: expected --password-file", file)
	}

	password, err := readExportPassword(passwordFile)
	if err != nil {
		return err
	}

	n := member.Newcomer{Folder: cluster.Folder(env.Getenv)}
	if n.Settings, err = agent.inspect(ctx); err != nil {
		return err
	}

	undo, err := n.Import(file, password)
	if err != nil {
		return err
	}

	err = agent.start(ctx)
	if err == nil {
		err = agent.awaitMember(ctx)
	}
	if err != nil {
		return errors.Join(err, agent.rollBack(), undo())
	}

	return ui.NewPrinter(env).Printf("This machine has taken the place of the exported director.\n")
}
