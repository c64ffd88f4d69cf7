// Package front speaks HTTP/1.1 (RFC 9112) and HTTP/2 (RFC 9113) with the proxy's clients.
//
// Server is the default engine. Standard does the same with net/http, and the tests compare Server
// with it. Both accept the same requests, and pass them to a message.Handler.
package front

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// Settings are what an Engine keeps for its whole life.
type Settings struct {
	// Open returns the handler of a new connection. It may wait for that connection.
	Open          func(net.Conn) message.Handler
	TLS           *tls.Config // nil for plain text
	MaxHeader     int         // bytes of a request's line and headers
	HeaderTimeout time.Duration
	IdleTimeout   time.Duration
	Log           *slog.Logger
	Uploads       *UploadBudget // nil for no limit; Standard ignores it
}

// An Engine serves the connections of a listener.
type Engine interface {
	// Start accepts connections until the caller closes l.
	Start(l net.Listener)
	// Wait returns when the listener is closed, and all connections have ended or were hijacked.
	Wait()
	// Shutdown closes the idle connections, and the others once they are idle.
	Shutdown()
	// Close closes all connections that were not hijacked.
	Close()
}

// The bounds that both engines share are net/http's.
const (
	headerSlack = 4 << 10 // bytes beyond MaxHeader
	maxFields   = 500
	maxStreams  = 250 // of an HTTP/2 connection
)

const (
	acceptPause    = 100 * time.Millisecond // after an error, such as a lack of files
	maxIdleWorkers = 256
)

// A Server is an Engine that allocates nothing for a usual request.
type Server struct {
	settings    Settings
	open        sync.WaitGroup // the accept loop, and the connections
	stopping    atomic.Bool
	loggedFlood atomic.Int64 // when a flood was last logged, in minutes since 1970

	jobs        chan job
	idleWorkers atomic.Int32
	closed      chan struct{}

	spareRequests, spareStreams sync.Pool

	mu    sync.Mutex
	conns map[*conn]struct{} // nil after Close
}

// New returns a Server.
func New(s Settings) *Server {
	if s.TLS != nil {
		s.TLS = s.TLS.Clone()
		s.TLS.DynamicRecordSizingDisabled = true // each small record would be a system call
	}

	if s.Uploads == nil {
		s.Uploads = new(UploadBudget)
	}

	return &Server{
		settings: s,
		jobs:     make(chan job),
		closed:   make(chan struct{}),
		conns:    map[*conn]struct{}{},
	}
}

// Start implements Engine.
func (s *Server) Start(l net.Listener) {
	s.open.Go(func() {
		for {
			socket, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil {
				s.settings.Log.Error("can't accept a connection", "error", err)
				time.Sleep(acceptPause)
				continue
			}

			c := &conn{Conn: socket, socket: socket, server: s}
			if s.add(c) {
				go c.start()
			}
		}
	})
}

// add registers a connection. After Close, it closes the connection and reports false.
func (s *Server) add(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.conns == nil {
		c.socket.Close()
		return false
	}

	s.open.Add(1)
	s.conns[c] = struct{}{}
	return true
}

// remove unregisters a connection. It is safe to call twice.
func (s *Server) remove(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.conns, c)
	if !c.removed {
		c.removed = true
		s.open.Done()
	}
}

// Wait implements Engine.
func (s *Server) Wait() { s.open.Wait() }

// Shutdown implements Engine.
func (s *Server) Shutdown() {
	s.stopping.Store(true)

	s.mu.Lock()
	defer s.mu.Unlock()

	for c := range s.conns {
		if h2 := c.http2.Load(); h2 != nil {
			h2.shutdown()
		} else if c.idle.Load() {
			// The connection's own goroutine closes it, and ends TLS properly.
			_ = c.socket.SetReadDeadline(longAgo)
		}
	}
}

// Close implements Engine.
func (s *Server) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for c := range s.conns {
		c.socket.Close()
	}

	if s.conns != nil {
		s.conns = nil
		close(s.closed)
	}
}

// A job is an HTTP/2 request, or the writing of a connection's frames.
type job interface{ run() }

// dispatch runs a job on another goroutine. It prefers an idle worker, whose stack has already grown.
func (s *Server) dispatch(j job) {
	select {
	case s.jobs <- j:
	default:
		go s.work(j)
	}
}

// work runs j and then further jobs, until the server is closed or enough other workers are idle.
func (s *Server) work(j job) {
	growStack(0)

	for j != nil {
		j.run()
		j = nil

		idle := s.idleWorkers.Add(1)
		if idle <= maxIdleWorkers {
			select {
			case j = <-s.jobs:
			case <-s.closed:
			}
		}
		s.idleWorkers.Add(-1)
	}
}

// growStack grows a new goroutine's stack to what a request needs, in one step and while few frames
// are on it. The runtime copies the stack each time it doubles.
//
//go:noinline
func growStack(i int) byte {
	var frame [5 << 10]byte
	frame[i] = 1
	return frame[len(frame)-1-i]
}

// call runs a handler, and reports whether it returned without a panic. A panic ends only its request.
func (s *Server) call(h message.Handler, w message.Client, r *message.Request) (returned bool) {
	defer func() {
		if p := recover(); p != nil && p != http.ErrAbortHandler { //nolint:errorlint // as net/http compares it
			s.logPanic(p)
		}
	}()

	h.Serve(w, r)
	return true
}

func (s *Server) logPanic(p any) {
	s.settings.Log.Error("panic serving a client", "error", p, "stack", string(debug.Stack()))
}
