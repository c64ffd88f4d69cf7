package upstream

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Server is one address of a pool. It keeps its identity over reloads.
type Server struct {
	Addr   netip.AddrPort // not valid for a Unix socket
	Host   string         // as the configuration has it: an address or a DNS name
	Socket string         // the path of a Unix socket

	pool    *Pool
	address string
	cookie  string
	seed    uint64 // for consistent hashing
	gone    chan struct{}
	suspect atomic.Bool // it is out, or has failed its last request

	// Set.mu protects these.
	settings  *model.Server
	checks    []checker.Check
	keys      []checker.Key // of checks
	state     pool.ServerState
	rampStart time.Time

	// Pool.mu protects these.
	backup             bool
	takesCookies       bool  // clients with its cookie stay, even if its share is 0
	share              int64 // its weight in thousandths, so that slow start works for weight 1
	maxConn, active    int
	credit             int64 // for smooth round robin
	requests, failures uint64
	unanswered         int       // requests in a row that it has accepted and not answered
	refusing           time.Time // since when it refuses connections; zero if it accepts them
	avoidUntil         time.Time
	refusal            string // the last probe's error, for a Unix socket
	crash              crash
	standing
	up   context.Context // ends when its checks fail; nil for a sorry server
	down context.CancelFunc
}

func (s *Set) newServer(p *Pool, block *model.Server, addr netip.AddrPort) *Server {
	server := &Server{
		Addr:    addr,
		Host:    block.Host,
		Socket:  block.Socket,
		pool:    p,
		address: addressOf(block, addr),
		gone:    make(chan struct{}),
	}

	server.seed = xxhash.Sum64String(server.address)
	if since, ok := s.options.Memory.Refusing[p.name+" "+server.address]; ok {
		server.refusing = since
		server.avoidUntil = time.Now().Add(avoidFor)
	}

	return server
}

// addressOf returns the name of the server at one of a block's addresses.
func addressOf(block *model.Server, addr netip.AddrPort) string {
	if block.Socket != "" {
		return block.Address()
	}
	return addr.String()
}

// cookieOf returns the value of the persistence cookie for a server. Every node computes the same one.
func cookieOf(pool, address string) string {
	sum := sha256.Sum256([]byte(pool + " " + address))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// Address returns IP:PORT or unix:PATH.
func (s *Server) Address() string { return s.address }

// Cookie returns the value of the persistence cookie that leads to this server. It is empty for a sorry server.
func (s *Server) Cookie() string { return s.cookie }

// Gone returns a channel that is closed when the server has left its pool.
func (s *Server) Gone() <-chan struct{} { return s.gone }

// AfterDown calls f when the server's checks fail, if its pool has CloseWhenDown, unless stop is called first.
func (s *Server) AfterDown(f func()) (stop func() bool) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()

	if s.up == nil || !s.pool.Config().CloseWhenDown {
		return func() bool { return true }
	}

	return context.AfterFunc(s.up, f)
}

// followChecks acts on what the server's checks say. The caller holds Pool.mu.
func (s *Server) followChecks() {
	if s.up == nil || s.state.Alive && s.up.Err() != nil {
		s.up, s.down = context.WithCancel(context.Background())
	}

	if !s.state.Alive {
		s.down()
		s.acquit() // the checks decide when it returns
	}
}

func (s *Server) full() bool { return s.maxConn > 0 && s.active >= s.maxConn }

// An Outcome is how a request to a server ended.
type Outcome int

// The outcomes.
const (
	Answered Outcome = iota // with any status
	Refused                 // the connection or its TLS handshake failed
	Failed                  // the response timed out, was malformed, or broke off on its way to the client
	Canceled                // the client left
	Lost                    // the connection broke before the client got any of the response
)

// Release ends a request. Call it exactly once for each server that Pick returned.
func (s *Server) Release(o Outcome) {
	p := s.pool

	p.mu.Lock()
	if o == Lost {
		s.crash.lose(time.Now(), s.active)
	}

	s.active--

	switch o {
	case Answered:
		s.unanswered = 0
	case Failed, Lost:
		s.unanswered++
		s.failures++
	case Refused:
		s.failures++
	}

	changed := (o == Answered || o == Refused) && s.setRefusing(o == Refused)
	p.dispatch(changed)
	p.mu.Unlock()

	if changed {
		s.emitRefusing(o == Refused)
	}
}
