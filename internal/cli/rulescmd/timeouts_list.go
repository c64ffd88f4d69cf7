package rulescmd

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
)

func newTimeoutsList(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the general timeouts, and those of single services",
		Args:  usage.NoArgs,
	}
	return operation.WithListing(env, cmd, api.ListTimeouts, printTimeouts)
}

func printTimeouts(p *ui.Printer, rows []rules.Timeout) error {
	cells := [][]ui.Cell{ui.Header("service", "timeout", "#seconds")}
	last := ""
	for _, row := range rows {
		service := row.Service
		if service == last {
			service = ""
		}

		last = row.Service
		cells = append(cells, []ui.Cell{
			{Text: service},
			{Text: row.Name},
			{Text: strconv.Itoa(row.Seconds), Right: true},
		})
	}

	return p.Table(cells)
}
