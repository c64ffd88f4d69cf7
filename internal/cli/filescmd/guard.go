package filescmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

func (f *filesCommand) heal() *cobra.Command {
	return &cobra.Command{
		Use:   "heal TREE",
		Short: "Undo the changes that only this server has",
		Long: `Undo the changes that only this server has. A receiver gets the origin's files,
and its own go to the trash. A server whose deletions are paused gets the
deleted files back from the others.`,
		Args: usage.ExactArgs("TREE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var h filesync.Healed
			if err := f.order(cmd.Context(), "heal", filesync.Order{Tree: args[0]}, &h); err != nil {
				return err
			}

			return f.show(h, h.Left == 0, func(p filesPage) {
				if h == (filesync.Healed{}) {
					p.line("%s: this server has no local changes", args[0])
					return
				}

				p.line("%s: healed %s", args[0], human.Count(h.Healed, "local change"))
				if h.Left > 0 {
					p.paragraphf(ui.Red, "", "Still waiting for %s. The agent keeps asking: see drover files status.",
						human.Count(h.Left, "file"))
				}
			})
		},
	}
}

func (f *filesCommand) confirm() *cobra.Command {
	return &cobra.Command{
		Use:   "confirm TREE",
		Short: "Let paused deletions go ahead",
		Long: `Let paused deletions go ahead: the other servers move the files to their trash.
If the tree has stopped because a mount is missing, go on without that mount.`,
		Args: usage.ExactArgs("TREE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var c replica.Confirmed
			if err := f.order(cmd.Context(), "confirm", filesync.Order{Tree: args[0]}, &c); err != nil {
				return err
			}

			return f.show(c, true, func(p filesPage) {
				for _, mount := range c.Mounts {
					p.paragraphf(ui.Plain, "", "%s: going on without the mount %s", args[0], mount)
				}

				if c.Deleted > 0 {
					p.paragraphf(ui.Plain, "", "%s: the other servers move %s to their trash",
						args[0], human.Count(c.Deleted, "file"))
				} else if len(c.Mounts) == 0 {
					p.line("%s: no deletions are paused", args[0])
				}
			})
		},
	}
}

func (f *filesCommand) trash() *cobra.Command {
	return &cobra.Command{
		Use:   "trash TREE [PATH]",
		Short: "List the files that sync has deleted or overwritten here",
		Long: `List the files that sync has deleted or overwritten on this server, the oldest
first. They are plain files: to get one back, copy it into the origin's tree.
In a shared tree, any server will do. What you delete on one server is in the
trash of the others. A folder's name ends in -overwritten if it holds older
versions, and in -conflict if it holds the losers of conflicts.`,
		Args: func(cmd *cobra.Command, args []string) error {
			return usage.ExactArgs("TREE [PATH]", min(max(len(args), 1), 2))(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o := filesync.Order{Tree: args[0]}
			if len(args) > 1 {
				o.Path = disk.Text(args[1])
			}

			var all []replica.Trashed
			if err := f.order(cmd.Context(), "trash", o, &all); err != nil {
				return err
			}

			return f.show(all, true, func(p filesPage) {
				for i, t := range all {
					if i == 0 || t.Folder != all[i-1].Folder {
						p.line("%s", p.Styled(ui.Bold, t.Folder.String()+"/"))
					}
					p.line("  %10s  %s", human.Bytes(uint64(t.Size)), t.Path)
				}

				if len(all) == 0 {
					p.line("%s: nothing found in this server's trash", args[0])
				}
			})
		},
	}
}
