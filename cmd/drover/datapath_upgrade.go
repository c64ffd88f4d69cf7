package main

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

func newDatapathUpgrade(env *environment) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Upgrade the running data path to this version",
		Long: `Replace the running programs of the data path with those of this version.
Services, connections and counters stay, and no packet is lost. If the layout of
a map has changed, the map is converted; where that is impossible, the upgrade
is refused and nothing changes. If the upgrade is interrupted, the next command
that changes something completes it.`,
		Args: noArgs,
	}
	cmd.Flags().BoolVar(&force, "force", false, "replace the programs even if they are of this version")
	return withResult(env, cmd, func([]string) (*datapath.Upgraded, error) {
		done, err := active.Upgrade(force)
		return done, notLoaded(err)
	}, printUpgraded)
}

// printUpgraded prints the result of a data path upgrade: each BPF program's old and new tag (the kernel's hash of its
// code), and what became of each map.
func printUpgraded(p *printer, done *datapath.Upgraded) error {
	if done.Already {
		return p.printf("The data path already has this version.\n")
	}
	if err := p.printf("The data path is upgraded.\n\n%s\n", p.in(bold, "Programs")); err != nil {
		return err
	}
	rows := [][]cell{header("name", "old", "new")}
	for _, program := range done.Programs {
		rows = append(rows, []cell{{text: program.Name}, tagCell(program.Old), tagCell(program.New)})
	}
	if err := p.table(rows); err != nil {
		return err
	}
	if err := p.printf("\n%s\n", p.in(bold, "Maps")); err != nil {
		return err
	}
	rows = [][]cell{header("name", "action", "why")}
	for _, m := range done.Maps {
		why := cell{text: m.Why, style: faint}
		if m.Why == "" {
			why.text = "-"
		}
		rows = append(rows, []cell{{text: m.Name}, {text: m.Action}, why})
	}
	return p.table(rows)
}

// tagCell returns a table cell with a BPF program's tag (the kernel's hash of its code), or with a dash if tag is empty.
func tagCell(tag string) cell {
	if tag == "" {
		return cell{text: "-", style: faint}
	}
	return cell{text: tag}
}
