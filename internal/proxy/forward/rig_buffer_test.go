package forward

import (
	"bytes"
	"net"
	"sync"
)

// A bufferedConn has a send buffer, as a socket does. An HTTP/2 client holds a mutex while it
// writes, and its reader needs that mutex. On a bare net.Pipe both ends can then block in a write,
// and synctest's clock stands still.
type bufferedConn struct {
	net.Conn
	queue  chan []byte
	closed chan struct{}
	once   sync.Once
}

func withSendBuffer(conn net.Conn) net.Conn {
	c := &bufferedConn{Conn: conn, queue: make(chan []byte, 1024), closed: make(chan struct{})}
	go func() {
		for {
			select {
			case data := <-c.queue:
				_, _ = conn.Write(data) // the reader sees a closed connection
			case <-c.closed:
				return
			}
		}
	}()

	return c
}

func (c *bufferedConn) Write(data []byte) (int, error) {
	select {
	case c.queue <- bytes.Clone(data):
		return len(data), nil
	case <-c.closed:
		return 0, net.ErrClosed
	}
}

func (c *bufferedConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
