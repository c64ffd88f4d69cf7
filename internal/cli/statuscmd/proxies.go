package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/proxy"
)

// statusWithProxies is `drover status` on a machine with proxies. s and err are the director's answer.
func statusWithProxies(env *ui.Env, out *ui.Screen, asJSON bool, s *status.Snapshot, err error, proxies []local.Proxy) error {
	all := struct {
		*status.Snapshot
		At            time.Time       `json:"at"`
		Verdict       status.Verdict  `json:"verdict"`
		DirectorError string          `json:"director_error,omitempty"`
		Proxies       []*proxy.Status `json:"proxies"`
	}{Snapshot: s}
	if err != nil {
		all.Snapshot = nil
		all.DirectorError = err.Error()
		s = &status.Snapshot{At: time.Now()}
	}

	all.At = s.At
	all.Verdict = view.WithProxies(s, proxies).Verdict

	for _, p := range proxies {
		all.Proxies = append(all.Proxies, p.Snapshot)
	}

	switch {
	case asJSON:
		out.Err = ui.WriteJSON(env.Stdout, all)
	case err == nil:
		showStatus(out, s)
	default:
		view.Verdict(out, s)
	}

	if errors.Is(err, api.ErrNotRunning) {
		err = nil
		if !asJSON {
			out.Line(ui.Cell{Text: "No director is running in this network namespace.", Style: ui.Faint})
		}
	}

	if !asJSON {
		view.Proxies(out, proxies)
	}

	return cmp.Or(out.Err, err)
}

// snapshotWithPools returns the director's snapshot with the proxies' pools as further virtual
// servers. Without a director, it has only those.
func snapshotWithPools(ctx context.Context, env *ui.Env) (*status.Snapshot, error) {
	s, err := local.DirectorStatus(ctx)
	proxies := local.Proxies(ctx)
	if len(proxies) > 0 && errors.Is(err, api.ErrNotRunning) {
		s = &status.Snapshot{At: time.Now(), VirtualServers: []status.VirtualStatus{}}
		err = nil
	}
	if err != nil {
		return nil, err
	}

	for _, p := range proxies {
		if p.Err != nil {
			fmt.Fprintf(env.Stderr, "drover: warning: %v\n", p.Err)
		}

		for _, pool := range p.Snapshot.Pools {
			v := status.VirtualStatus{
				Name:       "pool " + pool.Name,
				Service:    []string{},
				Scheduler:  pool.Scheduler,
				Forwarding: "Proxy",
				Quorum:     pool.Quorum,
				Sum:        pool.Sum,
				Needed:     pool.Needed,
				Sorry:      pool.Sorry,
				Servers:    []status.ServerStatus{},
			}

			for i := range pool.Servers {
				v.Servers = append(v.Servers, pool.Servers[i].ServerStatus)
			}

			s.VirtualServers = append(s.VirtualServers, v)
		}
	}

	return s, nil
}
