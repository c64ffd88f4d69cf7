package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newVRRPCommand returns `drover vrrp`, which shows the running director's virtual routers: states, addresses and
// problems.
func newVRRPCommand(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "vrrp [INSTANCE]",
		Short: "Show the virtual routers: their states, addresses and problems",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := directorSnapshot(cmd.Context())
			if err != nil {
				return err
			}
			routers := s.VRRP
			if len(args) == 1 {
				routers = slices.DeleteFunc(slices.Clone(routers), func(r status.RouterStatus) bool { return r.Name != args[0] })
				if len(routers) == 0 {
					return fmt.Errorf("no virtual router %s: \"drover vrrp\" lists them", args[0])
				}
			}
			if asJSON {
				return writeJSON(env.stdout, routers)
			}
			p := newPrinter(env)
			if len(args) == 1 {
				return drawRouter(p, s.At, &routers[0])
			}
			return drawRouters(p, s)
		},
	}
	return withJSONFlag(cmd, &asJSON)
}

var stateStyles = map[string]style{"MASTER": green, "BACKUP": plain, "FAULT": red, "INIT": yellow}

func drawRouters(p *printer, s *status.Snapshot) error {
	if len(s.VRRP) == 0 {
		return p.printf("the configuration has no vrrp_instance\n")
	}
	if err := p.table(routerRows(s)); err != nil || !s.Unsynced {
		return err
	}
	return p.printf("  %s\n", p.in(yellow, "no connection sync: open connections break when another director takes over"))
}

func routerRows(s *status.Snapshot) [][]cell {
	rows := [][]cell{header("INSTANCE", "STATE", "FOR", "PRIORITY", "INTERFACE", "VRID", "ADDRESSES", "")}
	for i := range s.VRRP {
		r := &s.VRRP[i]
		rows = append(rows, []cell{
			{text: r.Name, style: bold},
			{text: r.State, style: stateStyles[r.State]},
			{text: shortDuration(s.At.Sub(r.Since))},
			{text: priorityOf(r)},
			{text: r.Interface},
			{text: fmt.Sprint(r.VRID)},
			{text: addressesOf(r)},
			routerNote(s.At, r),
		})
	}
	return rows
}

// routerNote returns the last cell of a virtual router's row: its alarms and faults, or else a manual failover.
func routerNote(now time.Time, r *status.RouterStatus) cell {
	wrong := append(alarmsOf(r), r.Faults...)
	if r.Handover != nil && len(wrong) == 0 {
		return cell{text: handoverText(now, r.Handover.Until), style: yellow}
	}
	return cell{text: strings.Join(wrong, ", "), style: red}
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
func drawRouter(p *printer, now time.Time, r *status.RouterStatus) error {
	rows := [][]cell{
		{{text: "state", style: faint}, {text: fmt.Sprintf("%s for %s", r.State, shortDuration(now.Sub(r.Since))), style: stateStyles[r.State]}},
		{{text: "priority", style: faint}, {text: priorityOf(r)}},
		{{text: "on", style: faint}, {text: fmt.Sprintf("%s, virtual router ID %d, version %d, an advert each %v", r.Interface, r.VRID, r.Version, time.Duration(r.Advert*float64(time.Second)))}},
		{{text: "from", style: faint}, {text: r.Source}},
		{{text: "addresses", style: faint}, {text: addressesOf(r)}},
	}
	if r.SyncGroup != "" {
		rows = append(rows, []cell{{text: "sync group", style: faint}, {text: r.SyncGroup}})
	}
	for _, a := range r.Alarms {
		rows = append(rows, []cell{{text: "alarm", style: faint}, {text: fmt.Sprintf("%s, for %s", a.What, shortDuration(now.Sub(a.Since))), style: red}})
		rows = append(rows, []cell{{}, {text: a.Advice}})
	}
	if r.Handover != nil {
		rows = append(rows, []cell{{text: "by hand", style: faint}, {text: handoverText(now, r.Handover.Until), style: yellow}})
	}
	for _, fault := range r.Faults {
		rows = append(rows, []cell{{text: "fault", style: faint}, {text: fault, style: red}})
	}
	if r.LastAdvert != nil {
		rows = append(rows, []cell{{text: "last advert", style: faint}, {text: fmt.Sprintf("from %s, priority %d, %s ago", r.LastAdvert.From, r.LastAdvert.Priority, shortDuration(now.Sub(r.LastAdvert.At)))}})
	}
	for _, name := range slices.Sorted(maps.Keys(r.Counters)) {
		if n := r.Counters[name]; n > 0 {
			rows = append(rows, []cell{{text: strings.ReplaceAll(name, "_", " "), style: faint}, {text: fmt.Sprint(n)}})
		}
	}
	if err := p.printf("%s\n", p.in(bold, r.Name)); err != nil {
		return err
	}
	return p.table(rows)
}
