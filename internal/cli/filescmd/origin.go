package filescmd

import (
	"context"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

func (f *filesCommand) moveOrigin() *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "move-origin TREE SERVER",
		Short: "Make another server the origin of a tree",
		Long: `Make another server the origin of a tree. The old and the new origin first read
all their files, and nothing moves if they differ.

If the old origin is gone, run this on the new one with --force. When the old
one returns it becomes a receiver, and what only it had goes to its trash.`,
		Args: usage.ExactArgs("TREE SERVER", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			var m filesync.Moved
			order := filesync.Order{Tree: args[0], Server: args[1], Force: force}
			if err := f.order(cmd.Context(), "move-origin", order, &m); err != nil {
				return err
			}

			return f.show(m, true, func(p filesPage) {
				if m.Claim == m.Was {
					p.line("%s: %s is the origin already", args[0], m.Origin)
					return
				}

				if !force {
					p.line("%s: %s and %s have the same files", args[0], m.Was.Origin, m.Origin)
				}

				p.line("%s: the origin is now %s, in epoch %d", args[0], m.Origin, m.Epoch)
				p.lateServers(m.Servers)
			})
		},
	}

	cmd.Flags().BoolVar(&force, "force", false, "don't compare: this server's files count as they are")
	return cmd
}

func (p filesPage) lateServers(all []filesync.Outcome) {
	for _, o := range all {
		if o.Error != "" {
			p.paragraphf(ui.Yellow, "", "%s: %s follows later: %s", o.Tree, o.Server, o.Error)
		}
	}
}

func (f *filesCommand) release() *cobra.Command {
	var force, stage bool
	cmd := &cobra.Command{
		Use:   "release TREE FOLDER",
		Short: "Put a new version of a site live on all servers in one step",
		Long: `Copy FOLDER to releases/NUMBER in the tree, wait until every server has it, and
then point the link "current" at it. Let the web server serve that link.
The tree needs the keyword releases. Run this on its origin.

With --stage, the link stays until "drover files switch". Other releases that
are newer than the current one go to the trash.`,
		Args: usage.ExactArgs("TREE FOLDER", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[1] == "" {
				return usage.Errorf("expected the name of a folder, got an empty one")
			}

			folder, err := filepath.Abs(args[1])
			if err != nil {
				return err
			}

			return f.switchRelease(cmd.Context(), "release", filesync.Order{
				Tree:  args[0],
				Path:  disk.Text(folder),
				Force: force,
				Stage: stage,
			})
		},
	}

	cmd.Flags().BoolVar(&force, "force", false, "go ahead if a server is away; it switches when it has caught up")
	cmd.Flags().BoolVar(&stage, "stage", false, "bring it to all servers, but don't switch")
	return cmd
}

func (f *filesCommand) switchTo() *cobra.Command {
	return &cobra.Command{
		Use:   "switch TREE NUMBER",
		Short: "Make a staged or earlier release the current one",
		Args:  usage.ExactArgs("TREE NUMBER", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[1])
			if err != nil {
				return usage.Errorf("expected the number of a release, not %q", args[1])
			}
			return f.switchRelease(cmd.Context(), "switch", filesync.Order{Tree: args[0], Release: n})
		},
	}
}

func (f *filesCommand) rollback() *cobra.Command {
	return &cobra.Command{
		Use:   "rollback TREE",
		Short: "Go back to the release before the current one",
		Args:  usage.ExactArgs("TREE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.switchRelease(cmd.Context(), "rollback", filesync.Order{Tree: args[0]})
		},
	}
}

func (f *filesCommand) switchRelease(ctx context.Context, what string, o filesync.Order) error {
	var r filesync.Released
	if err := f.order(ctx, what, o, &r); err != nil {
		return err
	}

	return f.show(r, true, func(p filesPage) {
		state := "live"
		if o.Stage {
			state = "staged"
		}

		p.line("%s: release %d is %s", o.Tree, r.Release, state)
		for _, n := range r.Removed {
			p.line("%s: moved release %d to the trash", o.Tree, n)
		}

		p.lateServers(r.Servers)
	})
}
