package tracecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

// newAuditCommand returns `drover audit`, which compares each server's connection counters with the connection table.
func newAuditCommand(env *ui.Env) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "Check the connection counters of each server",
		Long: `Count the connections of each server in the connection table, and compare the
result with ActiveConn, InActConn and the number of persistent clients. The
schedulers use these counters. While traffic flows, a counter is reported only
if it is wrong in the same way five times. The director's metrics show the
result too, updated at most once a minute.

Exit status: 0 if all counters are right, 1 if one is wrong, or on an error.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			var audited *datapath.AuditResult
			err := operation.WithTable(false, func(table active.Table) (err error) {
				audited, err = table.Audit()
				return err
			})
			if err != nil {
				return err
			}

			if asJSON {
				err = ui.WriteJSON(env.Stdout, auditJSON(audited))
			} else {
				err = printAudit(ui.NewPrinter(env), audited)
			}
			if err == nil && len(audited.Drifts) > 0 {
				return &exit.Error{
					Status: 1,
					Err:    fmt.Errorf("%d servers' counters are wrong: please report it", len(audited.Drifts)),
				}
			}

			return err
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

func printAudit(out *ui.Printer, a *datapath.AuditResult) error {
	verdict := out.Styled(ui.Green, "no drift")
	if len(a.Drifts) > 0 {
		verdict = out.Styled(ui.Red, "drift")
	}

	err := out.Printf("%s connections of %s servers counted: %s\n",
		human.Number(uint64(a.Connections)), human.Number(uint64(a.Servers)), verdict)
	if err != nil || len(a.Drifts) == 0 {
		return err
	}

	rows := [][]ui.Cell{ui.Header("service", "server", "counters: active, inactive, persistent", "in the table")}
	for _, d := range a.Drifts {
		rows = append(rows, []ui.Cell{
			{Text: d.Service.Text()},
			{Text: d.Server.String()},
			{Text: connCountsText(d.Counted)},
			{Text: connCountsText(d.Found)},
		})
	}

	return out.Table(rows)
}

func connCountsText(h datapath.ConnCounts) string {
	return fmt.Sprintf("%d, %d, %d", h.Active, h.Inactive, h.Persistent)
}

type auditRow struct {
	Connections int        `json:"connections"`
	Servers     int        `json:"servers"`
	Drifts      []driftRow `json:"drifts"`
}

type driftRow struct {
	Service string              `json:"service"`
	Server  string              `json:"server"`
	Counted datapath.ConnCounts `json:"counted"`
	Found   datapath.ConnCounts `json:"found"`
}

func auditJSON(a *datapath.AuditResult) auditRow {
	row := auditRow{Connections: a.Connections, Servers: a.Servers, Drifts: []driftRow{}}
	for _, d := range a.Drifts {
		row.Drifts = append(row.Drifts, driftRow{d.Service.Text(), d.Server.String(), d.Counted, d.Found})
	}
	return row
}
