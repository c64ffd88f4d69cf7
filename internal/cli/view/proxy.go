package view

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// Proxies prints each proxy that has answered, with its listeners, rates and pools.
func Proxies(out *ui.Screen, proxies []local.Proxy) {
	for _, p := range proxies {
		if p.Err != nil {
			continue // the verdict names it
		}

		s := p.Snapshot
		out.Gap()
		out.Line(ui.Cell{Text: fmt.Sprintf("Proxy %s: %s, up %s, %s, %s",
			s.Name,
			cmp.Or(s.Config, "no file"),
			human.Duration(s.At.Sub(s.Started)),
			human.Count(s.Sites, "site"),
			human.Count(s.Connections.Open, "connection"),
		)})

		var listeners []string
		for _, l := range s.Listeners {
			listeners = append(listeners, l.Address+" ("+l.Protocol+")")
		}

		out.Line(ui.Cell{Text: "Listens on " + strings.Join(listeners, ", ")})
		out.Line(ui.Cell{Text: RatesText(s.Recent)})

		for i := range s.Pools {
			showProxyPool(out, s.At, &s.Pools[i])
		}

		Registries(out, s.Discoveries)
	}
}

func showProxyPool(out *ui.Screen, now time.Time, pool *upstream.PoolStatus) {
	rows := [][]ui.Cell{ui.Header("SERVER", "STATE", "#WEIGHT", "#ACTIVE", "#REQUESTS", "SINCE", "", "")}
	up := 0
	for i := range pool.Servers {
		rows = append(rows, proxyServerRow(now, &pool.Servers[i]))
		if pool.Servers[i].Alive {
			up++
		}
	}

	if pool.Sorry != nil {
		state := ui.Cell{Text: "stands by", Style: ui.Faint}
		if pool.SorryRefuses {
			state = ui.Cell{Text: "down", Style: ui.Red}
		} else if pool.Sorry.Serves {
			state = ui.Cell{Text: "serves", Style: ui.Yellow}
		}

		rows = append(rows, []ui.Cell{
			{Text: pool.Sorry.Name},
			state,
			{},
			{},
			{},
			{},
			{Text: "sorry server", Style: ui.Faint},
			{},
		})
	}

	summary := ui.Cell{Text: fmt.Sprintf("%d of %d up", up, len(pool.Servers)), Style: ui.Green}
	switch {
	case !pool.Quorum:
		summary = ui.Cell{
			Text:  fmt.Sprintf("%s, weight %d, quorum %d: lost", summary.Text, pool.Sum, pool.Needed),
			Style: ui.Red,
		}
	case up == 0:
		summary.Style = ui.Red
	case up < len(pool.Servers):
		summary.Style = ui.Yellow
	}

	if pool.Queued > 0 {
		summary.Text += fmt.Sprintf(", %d queued", pool.Queued)
	}

	out.Gap()
	out.Line(ui.Cell{Text: "pool " + pool.Name, Style: ui.Bold}, ui.Cell{Text: pool.Scheduler}, summary)
	out.Table(rows, 2)
}

func proxyServerRow(now time.Time, s *upstream.ServerStatus) []ui.Cell {
	row := serverRow(&status.Snapshot{At: now}, &s.ServerStatus)
	if s.LeftOut != nil {
		row[stateCell] = ui.Cell{Text: "left out", Style: ui.Red}
	} else if s.Serves() && s.Untried() {
		row[stateCell] = ui.Cell{Text: "not asked yet", Style: ui.Yellow}
	} else if s.Serves() && s.Unanswered > 0 {
		row[stateCell] = ui.Cell{Text: fmt.Sprintf("%d unanswered", s.Unanswered), Style: ui.Yellow}
	}

	var remarks []string
	if s.Host != s.Name {
		remarks = append(remarks, s.Host)
	}
	if s.Found != nil {
		remarks = append(remarks, foundCell(now, s.Found).Text)
	}
	if s.Backup {
		remarks = append(remarks, "backup")
	}
	if s.LeftOut != nil {
		remarks = append(remarks, trialText(s.LeftOut.NextTrial.Sub(now)))
	}
	if s.SlowStart {
		remarks = append(remarks, "slow start")
	}

	active := ui.Cell{Text: fmt.Sprint(s.Active), Right: true}
	requests := ui.Cell{Text: human.Number(s.Requests), Right: true}

	return []ui.Cell{
		row[nameCell],
		row[stateCell],
		row[weightCell],
		active,
		requests,
		row[sinceCell],
		row[noteCell],
		{Text: strings.Join(remarks, ", "), Style: ui.Faint},
	}
}

func trialText(wait time.Duration) string {
	if wait < time.Second {
		return "trial is due"
	}
	return "trial in " + human.Duration(wait)
}

// RatesText returns the last minute of a proxy in one line.
func RatesText(r status.RequestRates) string {
	if r.Requests == 0 {
		return "No requests in the last minute"
	}
	return fmt.Sprintf("Last minute: %.1f requests/s, %s with 5xx, latency %s (p50), %s (p99)",
		r.PerSecond, human.Number(r.ServerErrors), LatencyText(r.P50), LatencyText(r.P99))
}

// LatencyText formats a latency, as in "2.5ms". Zero becomes a dash.
func LatencyText(seconds float64) string {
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
