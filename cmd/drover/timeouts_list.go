package main

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
)

func newTimeoutsList(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the general timeouts, and those of single services",
		Args:  noArgs,
	}
	return withListing(env, cmd, api.ListTimeouts, printTimeouts)
}

func printTimeouts(p *printer, rows []rules.Timeout) error {
	cells := [][]cell{header("service", "timeout", "#seconds")}
	last := ""
	for _, row := range rows {
		service := row.Service
		if service == last {
			service = ""
		}
		last = row.Service
		cells = append(cells, []cell{{text: service}, {text: row.Name}, {text: strconv.Itoa(row.Seconds), right: true}})
	}
	return p.table(cells)
}
