package main

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/proxy/certs"
)

func newProxyCertificates(env *environment) *cobra.Command {
	var asJSON, wide bool
	cmd := &cobra.Command{
		Use:   "certificates",
		Short: "List the proxy's certificates, and when they expire",
		Long: `List the certificates that the proxy serves, why an order or a changed file has
failed, the names that no certificate covers, and the contact with its peers.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			proxies, err := chosenProxies(cmd)
			if asJSON && len(proxies) > 1 {
				return usageError("several proxies run: expected --name %s", proxyNames(proxies))
			}
			out := newScreen(env, cmd, wide)
			for _, p := range proxies {
				switch {
				case p.err != nil:
					err = errors.Join(err, p.err)
				case asJSON:
					return writeJSON(env.stdout, p.status.Report)
				default:
					if len(proxies) > 1 {
						out.gap()
						out.line(cell{text: "Proxy " + p.Name, style: bold})
					}
					showCertificates(out, p.status.At, p.status.Report)
				}
			}
			return cmp.Or(out.err, err)
		},
	}
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(withJSONFlag(cmd, &asJSON))
}

func showCertificates(out *screen, now time.Time, r certs.Report) {
	rows := [][]cell{header("NAME", "STATE", "#LEFT", "KEY", "FROM", "")}
	for i := range r.Certificates {
		rows = append(rows, certificateRows(now, &r.Certificates[i])...)
	}
	for _, u := range r.Uncovered {
		rows = append(rows, []cell{{text: u.Name}, {text: "uncovered", style: yellow}, {}, {}, {text: "no certificate has this name"}, {}})
	}
	if len(rows) == 1 {
		out.line(cell{text: "No site has a certificate."})
	} else {
		out.table(rows, 2)
	}
	if len(r.Peers) == 0 {
		return
	}
	rows = [][]cell{header("PEER", "STATE", "")}
	for _, p := range r.Peers {
		state := cell{text: "in sync", style: green}
		if p.Error != "" {
			state = cell{text: "fails", style: red}
		} else if p.Synced.IsZero() {
			state = cell{text: "not asked yet", style: yellow}
		}
		rows = append(rows, []cell{{text: p.Address}, state, {text: p.Error}})
	}
	out.gap()
	out.table(rows, 1)
}

// certificateRows returns a row for the certificate, and one for each further name.
func certificateRows(now time.Time, c *certs.Status) [][]cell {
	state := cell{text: strings.ReplaceAll(string(c.State), "_", " "), style: red}
	switch c.State {
	case certs.Valid:
		if state.style = green; c.ChainError != "" {
			state = cell{text: "bad chain", style: yellow}
		} else if c.Overdue {
			state = cell{text: "overdue", style: red}
		}
	case certs.Expiring:
		state.style = yellow
	}
	left, from := cell{right: true}, c.File
	if c.NotAfter.After(now) {
		left.text = shortDuration(c.NotAfter.Sub(now))
	}
	switch {
	case from != "":
	case !c.NextOrder.After(now):
		from = "auto, ordering"
	case c.Error != "":
		from = "auto, retries in " + shortDuration(c.NextOrder.Sub(now))
	default:
		from = "auto, renews in " + shortDuration(c.NextOrder.Sub(now))
	}
	rows := [][]cell{{{text: "(no name)"}, state, left, {text: c.Key}, {text: from}, {text: cmp.Or(c.Error, c.StoreError), style: yellow}}}
	for i, name := range c.Names {
		if i == 0 {
			rows[0][0].text = name
		} else {
			rows = append(rows, []cell{{text: "+ " + name}, {}, {}, {}, {}, {}})
		}
	}
	return rows
}
