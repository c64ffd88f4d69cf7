package http1

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"encoding/hex"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/tcp"
)

const (
	// usualIdleTime is below the 5 s after which Apache and Node.js close an idle connection. A
	// request that crosses the server's FIN is lost, and a POST cannot be repeated.
	usualIdleTime = 4 * time.Second
	usualIdle     = 1024 // connections for one Key
	sweepEvery    = time.Second
)

// A Key says which requests may share a connection.
type Key struct {
	Server netip.AddrPort
	Socket string      // the path of a Unix socket, in place of Server
	Reuse  *Reuse      // nil for the defaults
	TLS    *tls.Config // nil for plain text
	Name   string      // that TLS has verified
	// Preface is what was sent before the first request. A PROXY protocol header ties a connection to one client.
	Preface string
	Owner   uint64 // the only client that may use the connection; 0 for all
}

// Host returns a host for URLs that differs between servers.
func (k *Key) Host() string {
	if k.Socket != "" {
		return hex.EncodeToString([]byte(k.Socket)) + ".localhost"
	}
	return k.Server.String()
}

// Reuse bounds the connections of a Key. A zero field means the default.
type Reuse struct {
	Off         bool
	IdleTimeout time.Duration
	MaxIdle     int
	MaxRequests int  // on one connection
	PerClient   bool // the Key has an Owner
}

// idleTime returns how long a connection may be idle.
func (k *Key) idleTime() time.Duration {
	switch {
	case k.Reuse == nil || k.Reuse.IdleTimeout == 0:
		return usualIdleTime
	case k.Preface != "" || k.Owner != 0: // each client has its own Key, so only the time bounds their connections
		return min(k.Reuse.IdleTimeout, usualIdleTime)
	}

	return k.Reuse.IdleTimeout
}

// room returns how many connections may be idle when one that has carried this many requests is to join them.
func (r *Reuse) room(requests int) int {
	switch {
	case r == nil:
		return usualIdle
	case r.Off || requests == r.MaxRequests:
		return 0
	}

	return cmp.Or(r.MaxIdle, usualIdle)
}

// Idle keeps connections between requests. The zero value is ready to use.
type Idle struct {
	mu     sync.Mutex       // guards the fields below
	conns  map[Key]*[]*Conn // the most recently used last
	sweep  *time.Timer      // nil while conns is empty
	closed bool
}

// NewConn wraps a new connection, which Release later adds to i.
func (i *Idle) NewConn(key Key, conn net.Conn) *Conn {
	c := &Conn{conn: conn, socket: conn, stream: conn, idle: i, key: key}
	switch conn := conn.(type) {
	case *tls.Conn:
		c.socket = conn.NetConn()
	case *net.TCPConn:
		c.stream = tcp.New(conn)
	}

	c.probe.init(c.socket)
	c.in = bufio.NewReaderSize(source{c}, bufferSize)
	return c
}

// Get returns an idle connection that is still open, or nil.
func (i *Idle) Get(key Key) *Conn {
	for {
		c := i.pop(key)
		if c == nil || time.Until(c.expires) > 0 && c.quiet() {
			return c
		}
		c.socket.Close()
	}
}

func (i *Idle) pop(key Key) *Conn {
	i.mu.Lock()
	defer i.mu.Unlock()

	list := i.conns[key]
	if list == nil || len(*list) == 0 {
		return nil
	}

	last := len(*list) - 1
	c := (*list)[last]
	*list = slices.Delete(*list, last, last+1)

	return c
}

func (i *Idle) put(c *Conn) {
	c.requests++
	c.expires = time.Now().Add(c.keepAlive)

	i.mu.Lock()
	defer i.mu.Unlock()

	if i.sweep == nil && !i.closed {
		i.conns = map[Key]*[]*Conn{}
		i.sweep = time.AfterFunc(sweepEvery, i.closeExpired)
	}

	list := i.conns[c.key]
	if list == nil && !i.closed {
		list = new([]*Conn)
		i.conns[c.key] = list
	}

	if i.closed || len(*list) >= c.key.Reuse.room(c.requests) {
		c.socket.Close()
		return
	}

	*list = append(*list, c)
}

func (i *Idle) closeExpired() {
	i.mu.Lock()
	defer i.mu.Unlock()

	now := time.Now()
	for key, list := range i.conns {
		*list = slices.DeleteFunc(*list, func(c *Conn) bool {
			if now.Before(c.expires) {
				return false
			}
			c.socket.Close()
			return true
		})
		if len(*list) == 0 {
			delete(i.conns, key)
		}
	}

	if len(i.conns) == 0 {
		i.sweep = nil
		return
	}

	i.sweep.Reset(sweepEvery)
}

// Close closes the idle connections, and all that are released later.
func (i *Idle) Close() {
	i.mu.Lock()
	defer i.mu.Unlock()

	for _, list := range i.conns {
		for _, c := range *list {
			c.socket.Close()
		}
	}

	if i.sweep != nil {
		i.sweep.Stop()
	}

	i.conns = nil
	i.closed = true
}
