package datapathcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

func newUpgradeCommand(env *ui.Env) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Upgrade the running data path to this version",
		Long: `Replace the running programs of the data path with those of this version.
Services, connections and counters stay, and no packet is lost. If the layout of
a map has changed, the map is converted; where that is impossible, the upgrade
is refused and nothing changes. If the upgrade is interrupted, the next command
that changes something completes it.`,
		Args: usage.NoArgs,
	}

	cmd.Flags().BoolVar(&force, "force", false, "replace the programs even if they are of this version")
	return ui.WithResult(env, cmd, func([]string) (*datapath.Upgraded, error) {
		done, err := active.Upgrade(force)
		return done, operation.ExplainNotLoaded(err)
	}, printUpgraded)
}

// printUpgraded prints the result of a data path upgrade: each BPF program's old and new tag (the kernel's hash of its
// code), and what became of each map.
func printUpgraded(p *ui.Printer, done *datapath.Upgraded) error {
	if done.Already {
		return p.Printf("The data path already has this version.\n")
	}

	if err := p.Printf("The data path is upgraded.\n\n%s\n", p.Styled(ui.Bold, "Programs")); err != nil {
		return err
	}

	rows := [][]ui.Cell{ui.Header("name", "old", "new")}
	for _, program := range done.Programs {
		rows = append(rows, []ui.Cell{{Text: program.Name}, tagCell(program.Old), tagCell(program.New)})
	}

	if err := p.Table(rows); err != nil {
		return err
	}

	if err := p.Printf("\n%s\n", p.Styled(ui.Bold, "Maps")); err != nil {
		return err
	}

	rows = [][]ui.Cell{ui.Header("name", "action", "why")}
	for _, m := range done.Maps {
		why := ui.Cell{Text: m.Why, Style: ui.Faint}
		if m.Why == "" {
			why.Text = "-"
		}
		rows = append(rows, []ui.Cell{{Text: m.Name}, {Text: m.Action}, why})
	}

	return p.Table(rows)
}

// tagCell returns a table cell with a BPF program's tag (the kernel's hash of its code), or with a
// dash if tag is empty.
func tagCell(tag string) ui.Cell {
	if tag == "" {
		return ui.Cell{Text: "-", Style: ui.Faint}
	}
	return ui.Cell{Text: tag}
}
