package nameserver

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/director/nameserver/answer"
)

const (
	maxConnections = 256
	maxPerNetwork  = 32
	queryTimeout   = 5 * time.Second // to send a query and take its response
	acceptPause    = 100 * time.Millisecond
)

func (s *responder) serveTCP(socket *net.TCPListener) {
	for {
		conn, err := socket.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of files or memory
			time.Sleep(acceptPause)
			continue
		}

		from := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
		s.connections.add(conn, from)

		go func() {
			defer s.connections.remove(conn)
			s.serveConnection(conn, from)
		}()
	}
}

// serveConnection answers queries in order, until one is late or malformed.
func (s *responder) serveConnection(conn net.Conn, from netip.Addr) {
	var length [2]byte
	var query, response []byte
	for conn.SetDeadline(time.Now().Add(queryTimeout)) == nil {
		if _, err := io.ReadFull(conn, length[:]); err != nil {
			return
		}

		n := int(binary.BigEndian.Uint16(length[:]))
		if n > maxQuery {
			s.counts[byTCP][answer.Malformed].Add(1)
			return
		}

		query = slices.Grow(query[:0], n)[:n]
		if _, err := io.ReadFull(conn, query); err != nil {
			return
		}

		response = s.respond(response, query, from, byTCP)
		if response == nil {
			return
		}

		binary.BigEndian.PutUint16(length[:], uint16(len(response)))
		if _, err := (&net.Buffers{length[:], response}).WriteTo(conn); err != nil {
			return
		}
	}
}

// connections bounds the open TCP connections. A new one displaces the oldest, so idle ones can't lock a resolver out.
type connections struct {
	mu   sync.Mutex
	open []connection // the oldest first
}

type connection struct {
	io.Closer
	network netip.Prefix
}

// add records a connection. At a limit it closes the oldest of the same network, or of all.
func (c *connections) add(conn io.Closer, from netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()

	network := answer.Network(from)
	same := 0
	oldest := 0
	for i, other := range slices.Backward(c.open) {
		if other.network == network {
			same++
			oldest = i
		}
	}

	if same < maxPerNetwork {
		oldest = 0
	}

	if same >= maxPerNetwork || len(c.open) >= maxConnections {
		c.open[oldest].Close()
		c.open = slices.Delete(c.open, oldest, oldest+1)
	}

	c.open = append(c.open, connection{conn, network})
}

func (c *connections) remove(conn io.Closer) {
	conn.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = slices.DeleteFunc(c.open, func(other connection) bool { return other.Closer == conn })
}
