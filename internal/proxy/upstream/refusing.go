package upstream

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	avoidFor     = 3 * time.Second // after a refused connection; then one request tries the server again
	probeEvery   = time.Second
	probeTimeout = time.Second
)

// setRefusing records whether the last connection failed, and reports whether that is a change. The
// caller holds Pool.mu.
func (s *Server) setRefusing(refused bool) (changed bool) {
	changed = refused == s.refusing.IsZero()
	if !refused {
		s.refusing = time.Time{}
		s.avoidUntil = time.Time{}
		s.refusal = ""
		return changed
	}

	now := time.Now()
	s.avoidUntil = now.Add(avoidFor)

	if changed {
		s.refusing = now
		s.acquit() // the probes decide when it returns
		s.pool.recall()
	}

	return changed
}

func (s *Server) avoided(now time.Time) bool { return !s.refusing.IsZero() && now.Before(s.avoidUntil) }

// probeRefusing connects to the servers that refuse connections until ctx ends. So a server returns
// without traffic, and no client waits for one that is still gone. It leaves out pools with TLS,
// where an open port proves nothing.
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
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	c, err := s.dial(ctx)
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
	if s.Socket != "" { // a wrong path or mode is the usual cause
		_, s.refusal, _ = strings.Cut(err.Error(), s.Socket+": ")
		s.refusal = strings.TrimPrefix(s.refusal, "connect: ")
	}
}

func (s *Server) dial(ctx context.Context) (net.Conn, error) {
	if s.Socket != "" {
		return privsep.DialUnix(ctx, s.Socket)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", s.address)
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
