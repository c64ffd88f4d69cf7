package filescmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

func (f *filesCommand) sync() *cobra.Command {
	return &cobra.Command{
		Use:   "sync [TREE...]",
		Short: "Scan now, and wait until the other servers have every change",
		Long: `Scan now, and wait until the other servers have every change. The agent sends
changes by itself; use this in a script that must know they have arrived.
Without a name it takes all trees that this server sends.

Exit status: 0 if all has arrived, 1 if not.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := f.trees(cmd.Context(), args)
			if err != nil {
				return err
			}

			received := func(t filesync.TreeStatus) bool { return !t.Merge && t.Origin != s.Name && t.Problem == "" }
			if sent := slices.DeleteFunc(slices.Clone(s.Trees), received); len(args) == 0 && len(sent) > 0 {
				s.Trees = sent
			}

			all, ok := f.eachTree(cmd.Context(), "sync", s)
			return f.show(all, ok, func(p filesPage) { p.outcomes(all, "has every change") })
		},
	}
}

func (f *filesCommand) diff() *cobra.Command {
	return &cobra.Command{
		Use:   "diff [TREE...]",
		Short: "Read every file on every server, and list what differs",
		Long: `Read every file on every server, and list how the other servers differ from
this one: in content, owner, mode, time, ACLs, xattrs or hard links.

Exit status: 0 if all are the same, 1 if not.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := f.trees(cmd.Context(), args)
			if err != nil {
				return err
			}
			all, ok := f.eachTree(cmd.Context(), "diff", s)
			return f.show(all, ok, func(p filesPage) { p.outcomes(all, "is the same as "+s.Name) })
		},
	}
}

// eachTree sends the same request for each tree. A failure in one does not stop the others.
func (f *filesCommand) eachTree(ctx context.Context, what string, s filesync.Status) (all []filesync.Outcome, ok bool) {
	for _, t := range s.Trees {
		var some []filesync.Outcome
		if err := f.order(ctx, what, filesync.Order{Tree: t.Name}, &some); err != nil {
			some = []filesync.Outcome{{Tree: t.Name, Error: err.Error()}}
		}
		all = append(all, some...)
	}

	return all, !slices.ContainsFunc(all, func(o filesync.Outcome) bool {
		return o.Error != "" || len(o.Differences) > 0
	})
}

func (p filesPage) outcomes(all []filesync.Outcome, good string) {
	for _, o := range all {
		switch {
		case o.Server == "":
			p.paragraphf(ui.Red, "", "%s: %s", o.Tree, o.Error)
		case o.Error != "":
			p.paragraphf(ui.Red, "", "%s: %s: %s", o.Tree, o.Server, o.Error)
		case len(o.Differences) > 0:
			p.paragraphf(ui.Yellow, "", "%s: %s has %s:", o.Tree, o.Server, human.Count(len(o.Differences), "difference"))
			p.differences("  ", o.Differences)
		case o.Drift > 0:
			p.paragraphf(ui.Yellow, "", "%s: %s %s, and has %s",
				o.Tree, o.Server, good, human.Count(o.Drift, "local change"))
		default:
			p.paragraphf(ui.Plain, "", "%s: %s %s", o.Tree, o.Server, good)
		}
	}
}
