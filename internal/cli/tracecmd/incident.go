package tracecmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/text/units"
)

// An incident is a run of packets between the same two hosts that had the same outcome.
type incident struct {
	first, last *datapath.Event
	times       int
}

// newIncidentCommand returns `drover incident`, which shows the last drops and refused connections from the data path's
// flight recorder.
func newIncidentCommand(env *ui.Env) *cobra.Command {
	since := time.Duration(0)
	asJSON := false
	cmd := &cobra.Command{
		Use:   "incident",
		Short: "Show the last drops and refused connections, as a timeline",
		Long: `Show the last packets that were dropped or refused, as a timeline. It includes
packets of unknown connections, packets that were too big, and new connections
for which the connection table had no room. Repeated events are one line.

The data path records up to 64 events of each kind per second and CPU, and keeps
the last 8,192. They stay until "drover datapath unload" or the next boot.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			var all []*datapath.Event
			var skipped uint64
			err := operation.WithTable(false, func(table active.Table) (err error) {
				all, skipped, err = table.Incidents()
				return err
			})
			if err != nil {
				return err
			}

			found := groupIncidents(all, since, time.Now())
			if asJSON {
				rows := []eventRow{}
				for _, i := range found {
					row := eventJSON(i.first)
					row.Times = i.times
					rows = append(rows, row)
				}

				return ui.WriteJSON(env.Stdout, rows)
			}

			return printIncidents(ui.NewPrinter(env), found, skipped)
		},
	}

	cmd.Flags().Var(units.Duration(&since, 0), "since", "only events of the last period, such as 5m (default: all)")
	return ui.WithJSONFlag(cmd, &asJSON)
}

// groupIncidents merges consecutive events that differ only in the client's port. If since is set, it skips older
// events.
func groupIncidents(all []*datapath.Event, since time.Duration, now time.Time) []incident {
	var found []incident
	for _, e := range all {
		if since > 0 && now.Sub(e.At) > since {
			continue
		}

		if n := len(found); n > 0 && sameIncident(found[n-1].first, e) {
			found[n-1].last = e
			found[n-1].times++
			continue
		}

		found = append(found, incident{e, e, 1})
	}

	return found
}

func sameIncident(a, b *datapath.Event) bool {
	return a.Outcome.Name == b.Outcome.Name && a.Outcome.Verdict == b.Outcome.Verdict && a.Protocol == b.Protocol &&
		a.From.Addr() == b.From.Addr() && a.To == b.To && a.Server == b.Server
}

func printIncidents(out *ui.Printer, found []incident, skipped uint64) error {
	day := ""
	for _, i := range found {
		if today := i.first.At.Format(time.DateOnly); today != day {
			day = today
			if out.Printf("%s\n", out.Styled(ui.Bold, day)) != nil {
				return nil
			}
		}

		if err := out.Printf("%s", eventLine(out, i.first)); err != nil {
			return err
		}

		if i.times > 1 {
			lasted := i.last.At.Sub(i.first.At).Round(time.Millisecond)
			if err := out.Printf("  x %s in %v", human.Number(uint64(i.times)), lasted); err != nil {
				return err
			}
		}

		if err := out.Printf("\n"); err != nil {
			return err
		}
	}

	if len(found) == 0 {
		return out.Printf("Nothing was dropped or refused.\n")
	}
	if skipped > 0 {
		return out.Printf("%s more came too fast to be recorded; \"drover datapath status\" counts all.\n",
			human.Number(skipped))
	}

	return nil
}
