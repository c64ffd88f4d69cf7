// Package filescmd implements `drover files`, which sets up and controls file sync.
package filescmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// filesCommand holds the state that the subcommands of `drover files` share.
type filesCommand struct {
	env    *ui.Env
	asJSON bool
}

// Command returns `drover files`, which keeps folders in sync on several servers.
func Command(env *ui.Env) *cobra.Command {
	f := &filesCommand{env: env}
	cmd := &cobra.Command{
		Use:   "files",
		Short: "Keep folders the same on several servers",
		Long: `Keep folders the same on several servers. Name the servers and the folders
("trees") in the block files of drover.conf, start drover agent on each server,
and run drover files setup on one of them.`,
		Args: usage.NoSubcommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.PersistentFlags().BoolVar(&f.asJSON, "json", false, "print JSON")
	cmd.AddCommand(
		f.setup(),
		f.key(),
		f.trust(),
		f.serve(),
		f.status(),
		f.sync(),
		f.diff(),
		f.heal(),
		f.confirm(),
		f.trash(),
		f.moveOrigin(),
		f.release(),
		f.switchTo(),
		f.rollback(),
	)
	return cmd
}

func (f *filesCommand) call(ctx context.Context, method, path string, body, result any) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}
	return client.Do(ctx, method, "/v1/files"+path, body, result)
}

// order sends the agent a request about one tree, and shows its progress.
func (f *filesCommand) order(ctx context.Context, what string, o filesync.Order, result any) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}

	line := ui.NewProgressLine(f.env)
	defer line.Clear()

	return client.Follow(ctx, "POST", "/v1/files/"+what, o, result, line.Show)
}

// trees returns the file sync status, limited to the named trees if there are any.
func (f *filesCommand) trees(ctx context.Context, names []string) (s filesync.Status, err error) {
	if err := f.call(ctx, "GET", "", nil, &s); err != nil {
		return s, err
	}

	var known []string
	for _, t := range s.Trees {
		known = append(known, t.Name)
	}

	if known == nil {
		return s, fmt.Errorf("%s is neither origin nor receiver of any tree", s.Name)
	}

	for _, name := range names {
		if !slices.Contains(known, name) {
			return s, fmt.Errorf("%s has no tree %q: expected %s", s.Name, name, strings.Join(known, " or "))
		}
	}

	s.Trees = slices.DeleteFunc(s.Trees, func(t filesync.TreeStatus) bool {
		return len(names) > 0 && !slices.Contains(names, t.Name)
	})
	return s, nil
}

// show prints a result: as JSON with --json, and otherwise by calling draw. If ok is false, the
// command then exits with 1.
func (f *filesCommand) show(result any, ok bool, draw func(filesPage)) (err error) {
	if f.asJSON {
		err = ui.WriteJSON(f.env.Stdout, result)
	} else {
		var text strings.Builder
		out := ui.NewPrinter(f.env)
		draw(filesPage{&ui.Printer{Out: &text, Color: out.Color}})
		err = out.Printf("%s", text.String())
	}

	if err == nil && !ok {
		return &exit.Error{Status: 1}
	}

	return err
}

// A filesPage collects output in memory, where writing can't fail.
type filesPage struct{ *ui.Printer }

func (p filesPage) line(format string, args ...any) { _ = p.Printf(format+"\n", args...) }

func (p filesPage) rows(rows [][]ui.Cell) { _ = p.Table(rows) }

// paragraphf prints a wrapped message. It removes control characters, because the text may come from another server.
func (p filesPage) paragraphf(s ui.Style, indent, format string, args ...any) {
	_ = p.Paragraph(s, indent+fmt.Sprintf(format, args...), "  ")
}
