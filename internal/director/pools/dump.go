package pools

import (
	"context"
	"io"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// WriteData dumps the active configuration and the state of its pools, in keepalived's format.
func (d *Director) WriteData(ctx context.Context, w io.Writer) error {
	c, running, err := d.Running(ctx)
	if err != nil {
		return err
	}

	if err := dump.Global(w, c); err != nil {
		return err
	}

	return dump.Pools(w, c, running)
}

// Running returns the active configuration, and the state of its virtual servers by name.
func (d *Director) Running(ctx context.Context) (*config.Config, map[string]config.Running, error) {
	var c *config.Config
	running := map[string]config.Running{}
	err := d.do(ctx, func() {
		c = d.config
		states := d.checks.States()
		for _, p := range d.pools {
			running[p.vs.Name] = d.running(p, states)
		}
	})
	if err != nil {
		return nil, nil, err
	}

	return c, running, nil
}

func (d *Director) running(p *poolState, states map[checker.Key]checker.State) config.Running {
	r := config.Running{Quorum: p.state.Quorum, Servers: make([]config.RunningServer, len(p.vs.RealServers))}
	for i := range r.Servers {
		s := config.RunningServer{
			Alive:  p.state.Servers[i].Alive,
			Weight: p.state.Servers[i].Weight,
			Set:    p.inDataPath(i),
		}
		for _, key := range p.checks[i] {
			s.Checks = append(s.Checks, d.checkState(key, states))
		}

		r.Servers[i] = s
	}

	return r
}

// inDataPath reports whether a real server is in the data path. With DR and TUN it compares only addresses, because the
// server has the service's port there.
func (p *poolState) inDataPath(server int) bool {
	configured := p.vs.RealServers[server].Destination
	isServer := func(d lvs.Destination) bool {
		if configured.Forwarding.Translates() {
			return d.Addr == configured.Addr
		}
		return d.Addr.Addr() == configured.Addr.Addr()
	}

	return slices.ContainsFunc(p.applied, func(s lvs.ServiceState) bool {
		return slices.ContainsFunc(s.Destinations, isServer)
	})
}

// checkState returns a health check's state from the given map of running checks. If the check is
// not running, it returns the state that was last reported.
func (d *Director) checkState(key checker.Key, states map[checker.Key]checker.State) checker.State {
	if state, ok := states[key]; ok {
		return state
	}
	return d.checkStates[key]
}
