package main

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

func newProxySites(env *environment) *cobra.Command {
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
				return usageError("expected at most one SITE")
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
				return usageError("several proxies run: expected --name %s", proxyNames(proxies))
			}
			out, shown := newScreen(env, cmd, wide), false
			var failed, unknown error
			for _, p := range proxies {
				switch r, err := p.Sites(cmd.Context(), q); {
				case err != nil && refusalOf(err).Status == http.StatusNotFound:
					unknown = err
				case err != nil:
					failed = fmt.Errorf("proxy %s: %w", p.Name, err)
				case asJSON:
					return writeJSON(env.stdout, r)
				default:
					if shown {
						out.gap()
					}
					showSites(out, p.Name, r)
					shown = true
				}
			}
			if shown {
				unknown = nil
			}
			return cmp.Or(out.err, failed, unknown)
		},
	}
	cmd.Flags().StringVar(&q.Filter, "filter", "", "list only the sites whose name contains this `TEXT`")
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(withJSONFlag(cmd, &asJSON))
}

// ratesText returns the last minute of a proxy in one line.
func ratesText(r status.RequestRates) string {
	if r.Requests == 0 {
		return "No requests in the last minute"
	}
	return fmt.Sprintf("Last minute: %.1f requests/s, %s with 5xx, latency %s (p50), %s (p99)",
		r.PerSecond, countText(r.ServerErrors), latencyText(r.P50), latencyText(r.P99))
}

func latencyText(seconds float64) string {
	switch {
	case seconds == 0:
		return "-"
	case seconds < 0.0001:
		return "<0.1ms"
	case seconds < 0.01:
		return fmt.Sprintf("%.1fms", seconds*1000)
	case seconds < 1:
		return fmt.Sprintf("%.0fms", seconds*1000)
	}
	return fmt.Sprintf("%.1fs", seconds)
}

func figureCells(texts ...string) (cells []cell) {
	for _, text := range texts {
		cells = append(cells, cell{text: text, right: true})
	}
	return cells
}

func showSites(out *screen, name string, r *traffic.Report) {
	out.line(cell{text: fmt.Sprintf("Proxy %s: %s since %s", name, plural(int(r.Requests), "request"), r.Since.Local().Format("2 Jan 15:04"))})
	out.line(cell{text: ratesText(r.Recent)})
	rows := [][]cell{header("SITE", "#REQ/S", "#2XX", "#3XX", "#4XX", "#5XX", "#P50", "#P90", "#P99")}
	for _, s := range r.Sites {
		site := cell{text: s.Name}
		if s.Failing {
			site.style = red
		}
		rows = append(rows, append([]cell{site}, figureCells(fmt.Sprintf("%.1f", s.PerSecond), countText(s.Successful), countText(s.Redirected),
			countText(s.ClientErrors), countText(s.ServerErrors), latencyText(s.P50), latencyText(s.P90), latencyText(s.P99))...))
	}
	out.gap()
	out.table(rows, 0)
	if r.More > 0 {
		out.line(cell{text: fmt.Sprintf("and %s: use --filter TEXT", plural(r.More, "more site")), style: faint})
	}
	showPaths(out, "BUSIEST PATHS", r.Busiest, r.Site == "")
	showPaths(out, "SLOWEST PATHS", r.Slowest, r.Site == "")
}

func showPaths(out *screen, title string, paths []traffic.PathTraffic, withSite bool) {
	if len(paths) == 0 {
		return
	}
	rows := [][]cell{header("#REQUESTS", "#5XX", "#MEAN", "#LONGEST", title)}
	for _, p := range paths {
		if withSite {
			p.Path = p.Site + p.Path
		}
		rows = append(rows, append(figureCells(countText(p.Requests), countText(p.Errors), latencyText(p.Mean), latencyText(p.Longest)), cell{text: p.Path}))
	}
	out.gap()
	out.table(rows, 0)
}
