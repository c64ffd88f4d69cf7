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

// A jointStatus is the JSON of `drover status` on a machine with proxies.
type jointStatus struct {
	*status.Snapshot // nil if the director has not answered

	At            time.Time       `json:"at"`
	Verdict       status.Verdict  `json:"verdict"`
	DirectorError string          `json:"director_error,omitempty"`
	Proxies       []*proxy.Status `json:"proxies"`
}

// showWithProxies is `drover status` on a machine with proxies.
func (m machineStatus) showWithProxies(env *ui.Env, out *ui.Screen, asJSON bool) error {
	s := m.snapshot
	if m.err != nil {
		s = &status.Snapshot{At: time.Now()}
	}
	s = view.WithProxies(s, m.proxies)

	// A proxy needs no director.
	directorErr := m.err
	noDirector := errors.Is(m.err, api.ErrNotRunning)
	if noDirector {
		directorErr = nil
	}

	if asJSON {
		err := ui.WriteJSON(env.Stdout, m.joint(s))
		return cmp.Or(err, directorErr)
	}

	if m.err == nil {
		showStatus(out, s)
	} else {
		view.Verdict(out, s)
	}
	if noDirector {
		out.Line(ui.Cell{Text: "No director is running in this network namespace.", Style: ui.Faint})
	}
	view.Proxies(out, m.proxies)

	return cmp.Or(out.Err, directorErr)
}

// joint returns the JSON for a snapshot whose verdict includes the proxies.
func (m machineStatus) joint(s *status.Snapshot) jointStatus {
	joint := jointStatus{At: s.At, Verdict: s.Verdict}
	if m.err != nil {
		joint.DirectorError = m.err.Error()
	} else {
		joint.Snapshot = s
	}

	for _, p := range m.proxies {
		joint.Proxies = append(joint.Proxies, p.Snapshot)
	}

	return joint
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
