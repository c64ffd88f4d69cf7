package proxycmd

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/proxy/certs"
)

func newCertificatesCommand(env *ui.Env) *cobra.Command {
	var asJSON, wide bool
	cmd := &cobra.Command{
		Use:   "certificates",
		Short: "List the proxy's certificates, and when they expire",
		Long: `List the certificates that the proxy serves, why an order or a changed file has
failed, the names that no certificate covers, and the contact with its peers.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			proxies, err := chosenProxies(cmd)
			if asJSON && len(proxies) > 1 {
				return usage.Errorf("several proxies run: expected --name %s", proxyNames(proxies))
			}

			out := ui.NewScreen(env, cmd, wide)
			for _, p := range proxies {
				switch {
				case p.Err != nil:
					err = errors.Join(err, p.Err)
				case asJSON:
					return ui.WriteJSON(env.Stdout, p.Snapshot.Report)
				default:
					if len(proxies) > 1 {
						out.Gap()
						out.Line(ui.Cell{Text: "Proxy " + p.Name, Style: ui.Bold})
					}
					showCertificates(out, p.Snapshot.At, p.Snapshot.Report)
				}
			}

			return cmp.Or(out.Err, err)
		},
	}

	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(ui.WithJSONFlag(cmd, &asJSON))
}

func showCertificates(out *ui.Screen, now time.Time, r certs.Report) {
	rows := [][]ui.Cell{ui.Header("NAME", "STATE", "#LEFT", "KEY", "FROM", "")}
	for i := range r.Certificates {
		rows = append(rows, certificateRows(now, &r.Certificates[i])...)
	}

	for _, u := range r.Uncovered {
		rows = append(rows, []ui.Cell{
			{Text: u.Name},
			{Text: "uncovered", Style: ui.Yellow},
			{},
			{},
			{Text: "no certificate has this name"},
			{},
		})
	}

	if len(rows) == 1 {
		out.Line(ui.Cell{Text: "No site has a certificate."})
	} else {
		out.Table(rows, 2)
	}

	if len(r.Peers) == 0 {
		return
	}

	rows = [][]ui.Cell{ui.Header("PEER", "STATE", "")}
	for _, p := range r.Peers {
		state := ui.Cell{Text: "in sync", Style: ui.Green}
		if p.Error != "" {
			state = ui.Cell{Text: "fails", Style: ui.Red}
		} else if p.Synced.IsZero() {
			state = ui.Cell{Text: "not asked yet", Style: ui.Yellow}
		}

		rows = append(rows, []ui.Cell{{Text: p.Address}, state, {Text: p.Error}})
	}

	out.Gap()
	out.Table(rows, 1)
}

// certificateRows returns a row for the certificate, and one for each further name.
func certificateRows(now time.Time, c *certs.Status) [][]ui.Cell {
	state := ui.Cell{Text: strings.ReplaceAll(string(c.State), "_", " "), Style: ui.Red}
	switch c.State {
	case certs.Valid:
		state.Style = ui.Green
		if c.ChainError != "" {
			state = ui.Cell{Text: "bad chain", Style: ui.Yellow}
		} else if c.Overdue {
			state = ui.Cell{Text: "overdue", Style: ui.Red}
		}
	case certs.Expiring:
		state.Style = ui.Yellow
	}

	left := ui.Cell{Right: true}
	from := c.File

	if c.NotAfter.After(now) {
		left.Text = human.Duration(c.NotAfter.Sub(now))
	}

	switch {
	case from != "":
	case !c.NextOrder.After(now):
		from = "auto, ordering"
	case c.Error != "":
		from = "auto, retries in " + human.Duration(c.NextOrder.Sub(now))
	default:
		from = "auto, renews in " + human.Duration(c.NextOrder.Sub(now))
	}

	rows := [][]ui.Cell{{
		{Text: "(no name)"},
		state,
		left,
		{Text: c.Key},
		{Text: from},
		{Text: cmp.Or(c.Error, c.StoreError), Style: ui.Yellow},
	}}
	for i, name := range c.Names {
		if i == 0 {
			rows[0][0].Text = name
		} else {
			rows = append(rows, []ui.Cell{{Text: "+ " + name}, {}, {}, {}, {}, {}})
		}
	}

	return rows
}
