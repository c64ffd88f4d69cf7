package proxycmd

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

func newSitesCommand(env *ui.Env) *cobra.Command {
	var asJSON, wide bool
	var q traffic.Query
	cmd := &cobra.Command{
		Use:   "sites [SITE]",
		Short: "Show rates, status codes, latency, and the busiest and slowest paths",
		Long: `Show the last minute's requests of each site, and the busiest and the slowest
paths of the last 5 to 10 minutes. With SITE, show only that site. Latency is
the time until the server's response began. An upgrade or a restart of the proxy
starts the figures anew.`,
		Example: `  drover proxy sites
  drover proxy sites www.example.com --json`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage.Errorf("expected at most one SITE")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				q.Site = args[0]
			}

			proxies, err := chosenProxies(cmd)
			if err != nil {
				return err
			}
			if asJSON && len(proxies) > 1 {
				return usage.Errorf("several proxies run: expected --name %s", proxyNames(proxies))
			}

			out := ui.NewScreen(env, cmd, wide)
			shown := false
			var failed, unknown error
			for _, p := range proxies {
				switch r, err := p.Sites(cmd.Context(), q); {
				case err != nil && operation.RefusalOf(err).Status == http.StatusNotFound:
					unknown = err
				case err != nil:
					failed = fmt.Errorf("proxy %s: %w", p.Name, err)
				case asJSON:
					return ui.WriteJSON(env.Stdout, r)
				default:
					if shown {
						out.Gap()
					}
					showSites(out, p.Name, r)
					shown = true
				}
			}

			if shown {
				unknown = nil
			}

			return cmp.Or(out.Err, failed, unknown)
		},
	}

	cmd.Flags().StringVar(&q.Filter, "filter", "", "list only the sites whose name contains this `TEXT`")
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(ui.WithJSONFlag(cmd, &asJSON))
}

func figureCells(texts ...string) (cells []ui.Cell) {
	for _, text := range texts {
		cells = append(cells, ui.Cell{Text: text, Right: true})
	}
	return cells
}

func showSites(out *ui.Screen, name string, r *traffic.Report) {
	out.Line(ui.Cell{Text: fmt.Sprintf("Proxy %s: %s since %s",
		name, human.Count(int(r.Requests), "request"), r.Since.Local().Format("2 Jan 15:04"))})
	out.Line(ui.Cell{Text: view.RatesText(r.Recent)})

	rows := [][]ui.Cell{ui.Header("SITE", "#REQ/S", "#2XX", "#3XX", "#4XX", "#5XX", "#P50", "#P90", "#P99")}
	for _, s := range r.Sites {
		site := ui.Cell{Text: s.Name}
		if s.Failing {
			site.Style = ui.Red
		}

		figures := figureCells(
			fmt.Sprintf("%.1f", s.PerSecond),
			human.Number(s.Successful),
			human.Number(s.Redirected),
			human.Number(s.ClientErrors),
			human.Number(s.ServerErrors),
			view.LatencyText(s.P50),
			view.LatencyText(s.P90),
			view.LatencyText(s.P99),
		)

		rows = append(rows, append([]ui.Cell{site}, figures...))
	}

	out.Gap()
	out.Table(rows, 0)

	if r.More > 0 {
		out.Line(ui.Cell{
			Text:  fmt.Sprintf("and %s: use --filter TEXT", human.Count(r.More, "more site")),
			Style: ui.Faint,
		})
	}

	showPaths(out, "BUSIEST PATHS", r.Busiest, r.Site == "")
	showPaths(out, "SLOWEST PATHS", r.Slowest, r.Site == "")
}

func showPaths(out *ui.Screen, title string, paths []traffic.PathTraffic, withSite bool) {
	if len(paths) == 0 {
		return
	}

	rows := [][]ui.Cell{ui.Header("#REQUESTS", "#5XX", "#MEAN", "#LONGEST", title)}
	for _, p := range paths {
		if withSite {
			p.Path = p.Site + p.Path
		}

		figures := figureCells(
			human.Number(p.Requests),
			human.Number(p.Errors),
			view.LatencyText(p.Mean),
			view.LatencyText(p.Longest),
		)

		rows = append(rows, append(figures, ui.Cell{Text: p.Path}))
	}

	out.Gap()
	out.Table(rows, 0)
}
