package api

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// drainAndDisable drains a server and disables it with an override. Without the override, the pools would restore its
// weight at their next update.
func (s *Server) drainAndDisable(ctx context.Context, in DrainRequest) (drain.State, error) {
	state, err := startDrain.run(ctx, in)
	if err != nil || in.NoOverride {
		return state, err
	}

	caller := control.CallerOf(ctx)
	cause := causeOf(ctx)
	cause.Drain = true

	return state, s.overrideIfConfigured(ctx, in.ServerName, cause, func(o status.Override) status.Override {
		o.Disabled = true
		o.Reason = caller.Reason
		o.By = caller.Name
		o.Until = time.Time{}
		return o
	})
}

// undrain ends a drain and restores the server's weight. It does nothing if the server is not drained.
func (s *Server) undrain(ctx context.Context, in rules.ServerName) (drain.State, error) {
	t, err := targetOf(in)
	if err != nil {
		return drain.State{}, err
	}

	disabled := false
	err = s.overrideIfConfigured(ctx, in, causeOf(ctx), func(o status.Override) status.Override {
		disabled = o.Disabled
		o.Disabled = false
		return o
	})
	if err != nil {
		return drain.State{}, err
	}

	state, err := t.Look()
	switch {
	case disabled && errors.Is(err, lvs.ErrNoDestination): // it is down, and returns when its checks pass
		return state, nil
	case disabled || err != nil || !state.Draining:
		return state, err
	}

	err = t.SetWeight(&state.Weight, state.LastWeight)
	state.Draining = false
	state.Weight = state.LastWeight

	return state, err
}

// overrideIfConfigured applies change to a server's override. It does nothing if the server is not
// in the configuration, because it was added by hand.
func (s *Server) overrideIfConfigured(ctx context.Context, n rules.ServerName, cause status.Cause, change func(status.Override) status.Override) error {
	key, addr, err := n.Parse()
	if err != nil {
		return err
	}

	c, err := s.Director.Config(ctx)
	if err != nil {
		return err
	}

	all := c.VirtualServers
	for i := range all {
		if !slices.Contains(all[i].Services, key) {
			continue
		}

		for j := range all[i].RealServers {
			rs := &all[i].RealServers[j]
			if pool.Address(rs, key) == addr ||
				key.Mark != 0 && addr == netip.AddrPortFrom(rs.Destination.Addr.Addr(), 0) {
				_, err := s.Pools.Override(ctx, status.ServerQuery{VirtualServer: key.Text(), RealServer: rs.Name}, cause, change)
				return err
			}
		}
	}

	return nil
}
