package failovercmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newVRRPCommand returns `drover vrrp`, which shows the running director's virtual routers: states, addresses and
// problems.
func newVRRPCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "vrrp [INSTANCE]",
		Short: "Show the virtual routers: their states, addresses and problems",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := local.DirectorStatus(cmd.Context())
			if err != nil {
				return err
			}

			routers := s.VRRP
			if len(args) == 1 {
				routers = slices.DeleteFunc(slices.Clone(routers), func(r status.RouterStatus) bool {
					return r.Name != args[0]
				})
				if len(routers) == 0 {
					return fmt.Errorf("no virtual router %s: \"drover vrrp\" lists them", args[0])
				}
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, routers)
			}

			p := ui.NewPrinter(env)
			if len(args) == 1 {
				return drawRouter(p, s.At, &routers[0])
			}

			return drawRouters(p, s)
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

var stateStyles = map[string]ui.Style{
	status.StateMaster: ui.Green,
	status.StateBackup: ui.Plain,
	status.StateFault:  ui.Red,
	status.StateInit:   ui.Yellow,
}

func drawRouters(p *ui.Printer, s *status.Snapshot) error {
	if len(s.VRRP) == 0 {
		return p.Printf("the configuration has no vrrp_instance\n")
	}

	if err := p.Table(RouterRows(s)); err != nil || !s.Unsynced {
		return err
	}

	return p.Printf("  %s\n", p.Styled(ui.Yellow,
		"no connection sync: open connections break when another director takes over"))
}

// RouterRows returns the table of virtual routers.
func RouterRows(s *status.Snapshot) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("INSTANCE", "STATE", "FOR", "PRIORITY", "INTERFACE", "VRID", "ADDRESSES", "")}
	for i := range s.VRRP {
		r := &s.VRRP[i]
		rows = append(rows, []ui.Cell{
			{Text: r.Name, Style: ui.Bold},
			{Text: r.State, Style: stateStyles[r.State]},
			{Text: human.Duration(s.At.Sub(r.Since))},
			{Text: priorityOf(r)},
			{Text: r.Interface},
			{Text: fmt.Sprint(r.VRID)},
			{Text: addressesOf(r)},
			routerNote(s.At, r),
		})
	}

	return rows
}

// routerNote returns the last cell of a virtual router's row: its alarms and faults, or else a manual failover.
func routerNote(now time.Time, r *status.RouterStatus) ui.Cell {
	wrong := append(alarmsOf(r), r.Faults...)
	if r.Handover != nil && len(wrong) == 0 {
		return ui.Cell{Text: handoverText(now, r.Handover.Until), Style: ui.Yellow}
	}
	return ui.Cell{Text: strings.Join(wrong, ", "), Style: ui.Red}
}

// priorityOf formats the effective priority, and the configured one too if trackers have changed it.
func priorityOf(r *status.RouterStatus) string {
	if r.Priority != r.Base {
		return fmt.Sprintf("%d of %d", r.Priority, r.Base)
	}
	return fmt.Sprint(r.Priority)
}

func addressesOf(r *status.RouterStatus) string {
	var all []string
	for _, a := range r.Addresses {
		all = append(all, a.String())
	}
	return strings.Join(all, " ")
}

func alarmsOf(r *status.RouterStatus) []string {
	var all []string
	for _, a := range r.Alarms {
		all = append(all, a.What)
	}
	return all
}

// drawRouter prints the details of one virtual router.
func drawRouter(p *ui.Printer, now time.Time, r *status.RouterStatus) error {
	rows := [][]ui.Cell{
		{
			{Text: "state", Style: ui.Faint},
			{Text: fmt.Sprintf("%s for %s", r.State, human.Duration(now.Sub(r.Since))), Style: stateStyles[r.State]},
		},
		{{Text: "priority", Style: ui.Faint}, {Text: priorityOf(r)}},
		{
			{Text: "on", Style: ui.Faint},
			{Text: fmt.Sprintf("%s, virtual router ID %d, version %d, an advert each %v",
				r.Interface, r.VRID, r.Version, time.Duration(r.Advert*float64(time.Second)))},
		},
		{{Text: "from", Style: ui.Faint}, {Text: r.Source}},
		{{Text: "addresses", Style: ui.Faint}, {Text: addressesOf(r)}},
	}

	if r.SyncGroup != "" {
		rows = append(rows, []ui.Cell{{Text: "sync group", Style: ui.Faint}, {Text: r.SyncGroup}})
	}

	for _, a := range r.Alarms {
		rows = append(rows, []ui.Cell{
			{Text: "alarm", Style: ui.Faint},
			{Text: fmt.Sprintf("%s, for %s", a.What, human.Duration(now.Sub(a.Since))), Style: ui.Red},
		})
		rows = append(rows, []ui.Cell{{}, {Text: a.Advice}})
	}

	if r.Handover != nil {
		rows = append(rows, []ui.Cell{
			{Text: "by hand", Style: ui.Faint},
			{Text: handoverText(now, r.Handover.Until), Style: ui.Yellow},
		})
	}

	for _, fault := range r.Faults {
		rows = append(rows, []ui.Cell{{Text: "fault", Style: ui.Faint}, {Text: fault, Style: ui.Red}})
	}

	if r.LastAdvert != nil {
		rows = append(rows, []ui.Cell{
			{Text: "last advert", Style: ui.Faint},
			{Text: fmt.Sprintf("from %s, priority %d, %s ago",
				r.LastAdvert.From, r.LastAdvert.Priority, human.Duration(now.Sub(r.LastAdvert.At)))},
		})
	}

	for _, name := range slices.Sorted(maps.Keys(r.Counters)) {
		if n := r.Counters[name]; n > 0 {
			rows = append(rows, []ui.Cell{
				{Text: strings.ReplaceAll(name, "_", " "), Style: ui.Faint},
				{Text: fmt.Sprint(n)},
			})
		}
	}

	if err := p.Printf("%s\n", p.Styled(ui.Bold, r.Name)); err != nil {
		return err
	}

	return p.Table(rows)
}
