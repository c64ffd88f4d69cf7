package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/drover-lvs/drover/internal/discovery"
)

// sessionTimeout is what we ask for. The library gives a silent server up after two thirds of what the server grants.
const sessionTimeout = 10 * time.Second

var errLost = errors.New("the server has closed the connection, or is silent")

// A session lasts for one TCP connection. The library's own reconnects are not used: a server that has lost its data
// refuses them for ever, and the watches just stay silent.
type session struct {
	*zk.Conn
	ctx     context.Context // ends with the connection
	end     context.CancelCauseFunc
	changes changes
}

// connect returns a session with the first host that gives one. A name that does not resolve costs only that host.
func (r *Registry) connect(ctx context.Context) (*session, error) {
	failures := make([]string, len(r.source.Hosts))
	for _, i := range rand.Perm(len(r.source.Hosts)) {
		s, err := open(ctx, r.source.Hosts[i], r.timeout)
		if err == nil {
			return s, nil
		}

		if e, ok := errors.AsType[*net.OpError](err); ok {
			err = e.Err // without the address
		}

		failures[i] = fmt.Sprintf("%s: %v", r.source.Hosts[i], err)
	}

	return nil, fmt.Errorf("connect to ZooKeeper: %s", strings.Join(failures, "; "))
}

func open(ctx context.Context, host string, timeout time.Duration) (*session, error) {
	socket, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}

	s := &session{changes: changes{wake: make(chan struct{}, 1)}}
	s.ctx, s.end = context.WithCancelCause(ctx)
	link := &link{Conn: socket, end: s.end}
	began := make(chan struct{})

	begin := sync.OnceFunc(func() { close(began) })
	s.Conn, _, err = zk.Connect([]string{host}, sessionTimeout, zk.WithHostProvider(link), zk.WithDialer(link.dial),
		zk.WithLogger(link), zk.WithMaxBufferSize(discovery.MaxBytes), zk.WithEventCallback(func(e zk.Event) {
			switch {
			case e.Type != zk.EventSession:
				if !s.changes.add(e.Path) {
					s.end(errors.New("the server reports too many changes at once"))
				}
			case e.State == zk.StateHasSession:
				begin()
			case e.State == zk.StateDisconnected, e.State == zk.StateExpired:
				s.end(errLost)
			}
		}))
	if err != nil {
		socket.Close()
		return nil, err
	}

	context.AfterFunc(s.ctx, func() {
		s.Close() // ends all requests
		socket.Close()
	})

	select {
	case <-began:
		return s, nil
	case <-time.After(timeout):
		s.end(errors.New("the server does not answer in time"))
	case <-s.ctx.Done():
	}

	return nil, context.Cause(s.ctx)
}

// A link gives the library one connection, and no other. It is its zk.HostProvider and zk.Logger too.
type link struct {
	net.Conn
	end           context.CancelCauseFunc
	used, greeted bool

	awaited atomic.Uint32 // the opcode of the last request for a node
	head    []byte        // the checked beginning of a message, which the library has yet to read
	rest    int           // bytes of that message after head
}

func (*link) Init([]string) error    { return nil }
func (*link) Len() int               { return 1 }
func (*link) Connected()             {}
func (*link) Printf(string, ...any)  {}
func (l *link) Next() (string, bool) { return "", l.used } // true makes the library pause

func (l *link) dial(string, string, time.Duration) (net.Conn, error) {
	if l.used {
		return nil, errLost
	}
	l.used = true
	return l, nil
}

// changes collects the paths whose watches have fired. Any goroutine may call its methods.
type changes struct {
	wake chan struct{} // has a value after add

	mu    sync.Mutex
	paths []string
	bytes int // of paths, with their headers
}

// add reports whether there was room for the path.
func (c *changes) add(path string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.bytes += 16 + len(path)
	if c.bytes > discovery.MaxBytes {
		return false
	}

	c.paths = append(c.paths, path)
	select {
	case c.wake <- struct{}{}:
	default:
	}

	return true
}

func (c *changes) take() (paths []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	paths = c.paths
	c.paths = nil
	c.bytes = 0

	return paths
}
