package upstream

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	avoidFor     = 3 * time.Second // after a refused connection; then one request tries the server again
	probeEvery   = time.Second
	probeTimeout = time.Second
)

// setRefusing records whether the last connection failed, and reports whether that is a change. The caller holds Pool.mu.
func (s *Server) setRefusing(refused bool) (changed bool) {
	changed = refused == s.refusing.IsZero()
	if !refused {
		s.refusing, s.avoidUntil, s.refusal = time.Time{}, time.Time{}, ""
		return changed
	}
	now := time.Now()
	s.avoidUntil = now.Add(avoidFor)
	if changed {
		s.refusing = now
	}
	return changed
}

func (s *Server) avoided(now time.Time) bool { return !s.refusing.IsZero() && now.Before(s.avoidUntil) }

// probeRefusing connects to the servers that refuse connections until ctx ends. So a server returns without traffic, and
// no client waits for one that is still gone. It leaves out pools with TLS, where an open port proves nothing.
func (s *Set) probeRefusing(ctx context.Context) {
	for sleep.For(ctx, probeEvery) == nil {
		var probes sync.WaitGroup
		for _, p := range *s.byName.Load() {
			p.mu.Lock()
			for _, server := range p.all {
				if !server.refusing.IsZero() && p.Config().TLS == nil {
					probes.Go(func() { server.probe(ctx) })
				}
			}
			p.mu.Unlock()
		}
		probes.Wait()
	}
}

func (s *Server) probe(ctx context.Context) {
	network, address := "tcp", s.address
	if s.Socket != "" {
		network, address = "unix", s.Socket
	}
	c, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, network, address)
	if err == nil {
		c.Close()
		s.Connected()
		return
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.refusing.IsZero() {
		return
	}
	s.setRefusing(true)
	if number, ok := errors.AsType[syscall.Errno](err); ok && s.Socket != "" { // a wrong path or mode is the usual cause
		s.refusal = number.Error()
	}
}

// Connected records that the server has accepted a connection. Release does that too, but may come hours later.
func (s *Server) Connected() {
	s.pool.mu.Lock()
	changed := s.setRefusing(false)
	s.pool.dispatch(changed)
	s.pool.mu.Unlock()
	if changed {
		s.emitRefusing(false)
	}
}
