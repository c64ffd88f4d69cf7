package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/verdict"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

func newProxyStatus(env *environment) *cobra.Command {
	var asJSON, wide bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show what is wrong with the proxy, its listeners and its pools",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			proxies, err := chosenProxies(cmd)
			if err != nil {
				return err
			}
			if asJSON && len(proxies) > 1 {
				return usageError(`several proxies run: expected --name %s, or use "drover status --json"`, proxyNames(proxies))
			}
			if len(proxies) == 1 && proxies[0].err != nil {
				return proxies[0].err
			}
			if asJSON {
				return writeJSON(env.stdout, proxies[0].status)
			}
			out := newScreen(env, cmd, wide)
			showVerdict(out, withProxies(&status.Snapshot{At: time.Now()}, proxies))
			showProxies(out, proxies)
			return out.err
		},
	}
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(withJSONFlag(cmd, &asJSON))
}

// withProxies adds the problems of the proxies to a snapshot's verdict, and returns the snapshot.
func withProxies(s *status.Snapshot, proxies []runningProxy) *status.Snapshot {
	levels := []status.Level{"", status.OK, status.Notice, status.Warning, status.Critical}
	v := &s.Verdict
	if v.Level == "" && !s.Started.IsZero() { // the director is of an earlier version
		*v = verdict.Of(s)
	}
	v.Problems = append([]status.Problem{}, v.Problems...)
	for _, p := range proxies {
		theirs := p.status.Verdict
		if slices.Index(levels, theirs.Level) > slices.Index(levels, v.Level) {
			if v.Level = theirs.Level; v.Sentence == "" || v.Level == status.Warning || v.Level == status.Critical {
				v.Sentence = theirs.Sentence
			}
		}
		v.Problems, v.More = append(v.Problems, theirs.Problems...), v.More+theirs.More
	}
	slices.SortStableFunc(v.Problems, problem.Compare)
	return s
}

// statusWithProxies is `drover status` on a machine with proxies. s and err are the director's answer.
func statusWithProxies(env *environment, out *screen, asJSON bool, s *status.Snapshot, err error, proxies []runningProxy) error {
	all := struct {
		*status.Snapshot
		At            time.Time       `json:"at"`
		Verdict       status.Verdict  `json:"verdict"`
		DirectorError string          `json:"director_error,omitempty"`
		Proxies       []*proxy.Status `json:"proxies"`
	}{Snapshot: s}
	if err != nil {
		all.Snapshot, all.DirectorError, s = nil, err.Error(), &status.Snapshot{At: time.Now()}
	}
	all.At, all.Verdict = s.At, withProxies(s, proxies).Verdict
	for _, p := range proxies {
		all.Proxies = append(all.Proxies, p.status)
	}
	switch {
	case asJSON:
		out.err = writeJSON(env.stdout, all)
	case err == nil:
		showStatus(out, s)
	default:
		showVerdict(out, s)
	}
	if errors.Is(err, api.ErrNotRunning) {
		if err = nil; !asJSON {
			out.line(cell{text: "No director is running in this network namespace.", style: faint})
		}
	}
	if !asJSON {
		showProxies(out, proxies)
	}
	return cmp.Or(out.err, err)
}

func showProxies(out *screen, proxies []runningProxy) {
	for _, p := range proxies {
		if p.err != nil {
			continue // the verdict names it
		}
		s := p.status
		out.gap()
		out.line(cell{text: fmt.Sprintf("Proxy %s: %s, up %s, %s, %s", s.Name, cmp.Or(s.Config, "no file"),
			shortDuration(s.At.Sub(s.Started)), plural(s.Sites, "site"), plural(s.Connections.Open, "connection"))})
		var listeners []string
		for _, l := range s.Listeners {
			listeners = append(listeners, l.Address+" ("+l.Protocol+")")
		}
		out.line(cell{text: "Listens on " + strings.Join(listeners, ", ")})
		out.line(cell{text: ratesText(s.Recent)})
		for i := range s.Pools {
			showProxyPool(out, s.At, &s.Pools[i])
		}
		showRegistries(out, s.Discoveries)
	}
}

func showProxyPool(out *screen, now time.Time, pool *upstream.PoolStatus) {
	rows, up := [][]cell{header("SERVER", "STATE", "#WEIGHT", "#ACTIVE", "#REQUESTS", "SINCE", "", "")}, 0
	for i := range pool.Servers {
		if rows = append(rows, proxyServerRow(now, &pool.Servers[i])); pool.Servers[i].Alive {
			up++
		}
	}
	if pool.Sorry != nil {
		state := cell{text: "stands by", style: faint}
		if pool.SorryRefuses {
			state = cell{text: "down", style: red}
		} else if pool.Sorry.Serves {
			state = cell{text: "serves", style: yellow}
		}
		rows = append(rows, []cell{{text: pool.Sorry.Name}, state, {}, {}, {}, {}, {text: "sorry server", style: faint}, {}})
	}
	summary := cell{text: fmt.Sprintf("%d of %d up", up, len(pool.Servers)), style: green}
	switch {
	case !pool.Quorum:
		summary = cell{text: fmt.Sprintf("%s, weight %d, quorum %d: lost", summary.text, pool.Sum, pool.Needed), style: red}
	case up == 0:
		summary.style = red
	case up < len(pool.Servers):
		summary.style = yellow
	}
	if pool.Queued > 0 {
		summary.text += fmt.Sprintf(", %d queued", pool.Queued)
	}
	out.gap()
	out.line(cell{text: "pool " + pool.Name, style: bold}, cell{text: pool.Scheduler}, summary)
	out.table(rows, 2)
}

func proxyServerRow(now time.Time, s *upstream.ServerStatus) []cell {
	row := serverRow(&status.Snapshot{At: now}, &s.ServerStatus) // name, state, weight, since, note
	if s.LeftOut != nil {
		row[1] = cell{text: "left out", style: red}
	} else if s.Serves() && s.Untried() {
		row[1] = cell{text: "not asked yet", style: yellow}
	} else if s.Serves() && s.Unanswered > 0 {
		row[1] = cell{text: fmt.Sprintf("%d unanswered", s.Unanswered), style: yellow}
	}
	var remarks []string
	if s.Host != s.Name {
		remarks = append(remarks, s.Host)
	}
	if s.Found != nil {
		remarks = append(remarks, foundCell(now, s.Found).text)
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
	active, requests := cell{text: fmt.Sprint(s.Active), right: true}, cell{text: countText(s.Requests), right: true}
	return []cell{row[0], row[1], row[2], active, requests, row[3], row[4], {text: strings.Join(remarks, ", "), style: faint}}
}

func trialText(wait time.Duration) string {
	if wait < time.Second {
		return "trial is due"
	}
	return "trial in " + shortDuration(wait)
}
