package drain

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// probeInterval is slightly longer than the minimum time between Linux's answers to probes (tcp_invalid_ratelimit).
const probeInterval = 550 * time.Millisecond

// Reset resets a real server's open connections without waiting for them to finish. It acts only
// while the server's weight is 0, and stops if the server gets a weight again.
func Reset(ctx context.Context, service lvs.ServiceKey, addr netip.AddrPort) error {
	for try := range resetAttempts {
		var left []lvs.Connection
		err := active.With(true, func(t active.Table) error {
			d, _, err := server(t, service, addr)
			if err == nil && d.Weight == 0 {
				left, err = t.Reset(service, addr)
				err = errors.Join(err, t.Retire(service, addr))
			}
			return err
		})

		if err := errors.Join(err, probe(left)); err != nil || len(left) == 0 && try > 0 {
			return err
		}

		select {
		case <-ctx.Done():
			return nil
		case <-time.After(probeInterval):
		}
	}

	return nil
}

// Finish resets the connections that remain after a drain. It probes idle clients, so that they send a packet which the
// data path answers with RST. It returns ErrNotDraining if the server's weight is not 0.
func (s Target) Finish(ctx context.Context) (Result, error) {
	var result Result
	for try := range resetAttempts {
		var left []lvs.Connection
		err := active.With(true, func(t active.Table) error {
			d, _, err := server(t, s.Service, s.Server)
			if err != nil {
				return err
			}
			if d.Weight != 0 {
				return s.fail(ErrNotDraining)
			}

			left, err = t.Reset(s.Service, s.Server)
			return err
		})
		if err != nil {
			return result, err
		}

		if try == 0 {
			result.Reset = len(left)
		}

		result.Left = len(left)
		if len(left) == 0 {
			break
		}

		if err := probe(left); err != nil {
			return result, err
		}

		select {
		case <-ctx.Done():
			return result, ctx.Err()
		case <-time.After(time.Second):
		}
	}

	left, err := stillOpen(s.Look())
	result.Left = left
	result.Reset -= left

	return result, err
}
