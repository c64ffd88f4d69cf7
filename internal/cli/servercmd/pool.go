package servercmd

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// cookieQuiet is how long a server of a pool with a cookie must be without requests to count as drained.
const cookieQuiet = time.Minute

// A pooledServer is a server in the proxies that have a pool of the given name.
type pooledServer struct {
	proxies              []local.Proxy
	pool, server, reason string
}

// inPools returns nil unless a proxy has the pool.
func inPools(cmd *cobra.Command, pool, server string) *pooledServer {
	s := &pooledServer{pool: pool, server: server}
	s.reason, _ = cmd.Flags().GetString("reason")

	if _, err := operation.ParseService(pool); err == nil {
		return nil
	}

	for _, p := range local.Proxies(cmd.Context()) {
		if slices.ContainsFunc(p.Snapshot.Pools, func(ps upstream.PoolStatus) bool { return ps.Name == pool }) {
			s.proxies = append(s.proxies, p)
		}
	}

	if s.proxies == nil {
		return nil
	}

	return s
}

// A serverLoad sums up a pooledServer over its addresses and proxies.
type serverLoad struct {
	active   int
	requests uint64
	weight   int32 // as configured
	cookie   bool
	last     bool // no other server of the pool serves
}

func (s *pooledServer) load(ctx context.Context) (l serverLoad, err error) {
	for _, p := range s.proxies {
		current, err := p.Status(ctx)
		if err != nil {
			return l, err
		}

		found, others := false, false
		for _, pool := range current.Pools {
			if pool.Name != s.pool {
				continue
			}

			for _, server := range pool.Servers {
				if !s.matches(&server) {
					others = others || server.Serves()
					continue
				}

				found = true
				l.weight = server.Configured
				l.cookie = l.cookie || pool.Cookie != ""
				l.active += server.Active
				l.requests += server.Requests
			}
		}

		if !found {
			return l, fmt.Errorf("%s: %w", s.server, status.ErrNoServer)
		}

		l.last = l.last || !others
	}

	return l, nil
}

// matches reports whether the user has named this server of the pool, by name, host or address.
func (s *pooledServer) matches(server *upstream.ServerStatus) bool {
	host, _, _ := net.SplitHostPort(server.Host)
	names := []string{server.Name, server.Host, host, server.Address.Addr().String()}
	return slices.Contains(names, s.server)
}

func (s *pooledServer) override(ctx context.Context, r proxy.OverrideRequest) error {
	r.VirtualServer = s.pool
	r.RealServer = s.server
	r.Reason = s.reason

	for _, p := range s.proxies {
		if _, err := p.Override(ctx, r); err != nil {
			return err
		}
	}

	return nil
}

// drain disables the server, waits until it is idle, and then moves the clients that have its cookie.
func (s *pooledServer) drain(ctx context.Context, out *ui.Printer, deadline time.Duration, last bool) error {
	l, err := s.load(ctx)
	if err != nil {
		return err
	}
	if l.last && !last {
		return fmt.Errorf("%s is the last server of pool %s; use --last to drain it anyway", s.server, s.pool)
	}

	if err := s.override(ctx, proxy.OverrideRequest{Disabled: new(true)}); err != nil {
		return err
	}

	if l.cookie {
		_ = out.Printf("waiting for a minute without a request that has its cookie\n") // the drain goes on even if stdout fails
	}

	l, err = s.waitUntilIdle(ctx, out, deadline)
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted: %s still gets no new clients of pool %s", s.server, s.pool)
	} else if err != nil {
		return err
	}

	if err := s.override(ctx, proxy.OverrideRequest{Disabled: new(true), Weight: new(int32)}); err != nil {
		return err
	}

	if l.active > 0 {
		return fmt.Errorf("%s gets no more requests, but still has %d at the deadline", s.server, l.active)
	}

	return out.Printf("%s is drained of pool %s\n", s.server, s.pool)
}

// waitUntilIdle returns the server's load when the server is idle, or at the deadline. Zero means no deadline.
func (s *pooledServer) waitUntilIdle(ctx context.Context, out *ui.Printer, deadline time.Duration) (serverLoad, error) {
	began := time.Now()
	lastRequest := began
	previous := serverLoad{active: -1}

	for {
		l, err := s.load(ctx)
		if err != nil {
			return l, err
		}

		if l.active != previous.active {
			_ = out.Printf("%d left\n", l.active)
		}
		if l.requests != previous.requests {
			lastRequest = time.Now()
		}

		idle := l.active == 0 && (!l.cookie || time.Since(lastRequest) >= cookieQuiet)
		expired := deadline > 0 && time.Since(began) >= deadline
		if idle || expired {
			return l, nil
		}

		previous = l
		_ = sleep.For(ctx, 250*time.Millisecond) // the next load fails if ctx has ended
	}
}

// slowstart enables the server, and raises its weight each second. A weight of 0 means the configured one.
func (s *pooledServer) slowstart(ctx context.Context, out *ui.Printer, weight int32, over time.Duration) error {
	l, err := s.load(ctx)
	if err != nil {
		return err
	}

	if weight == 0 {
		weight = l.weight
	}

	began := time.Now()
	previous := int32(-1)
	for previous != weight {
		current := weight
		if passed := time.Since(began); passed < over && weight > 1 {
			current = 1 + int32(float64(weight-1)*float64(passed)/float64(over))
		}

		if current != previous {
			r := proxy.OverrideRequest{Clear: true}
			if current != l.weight {
				r.Weight = &current
			}

			if err := s.override(ctx, r); err != nil {
				return err
			}

			_ = out.Printf("weight %d of %d\n", current, weight)
		}

		previous = current
		if current != weight && sleep.For(ctx, time.Second) != nil {
			return fmt.Errorf("interrupted: %s stays at weight %d", s.server, current)
		}
	}

	return nil
}
