package front

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// A watchedConn knows whether it has a write deadline.
type watchedConn struct {
	net.Conn
	bounded atomic.Bool
}

func (c *watchedConn) SetWriteDeadline(t time.Time) error {
	c.bounded.Store(!t.IsZero())
	return c.Conn.SetWriteDeadline(t)
}

func (c *watchedConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// The answer to a KeyUpdate would fail after an old deadline. Go's client can't send one.
func TestQuietTLSHasNoWriteDeadline(t *testing.T) {
	pair := must.Get(tls.X509KeyPair(selfsigned.PEM(&x509.Certificate{})))
	for protocol, request := range map[string]string{"http/1.1": "GET / HTTP/1.1\r\nHost: x\r\n\r\n", "h2": preface} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			socket := &watchedConn{Conn: far}
			l := make(pipeListener, 1)

			s := New(Settings{
				Open: func(net.Conn) message.Handler { return new(rig) }, MaxHeader: 1 << 10, HeaderTimeout: time.Minute, IdleTimeout: time.Minute,
				TLS: &tls.Config{Certificates: []tls.Certificate{pair}, NextProtos: []string{protocol}, SessionTicketsDisabled: true},
			})
			defer s.Close()

			l <- socket
			l.Close()
			s.Start(l)

			client := tls.Client(near, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})
			must.NoError(t, client.Handshake())
			go func() { _, _ = io.Copy(io.Discard, client) }()

			for _, text := range []string{"", request} {
				fmt.Fprint(client, text)
				synctest.Wait()
				if socket.bounded.Load() {
					t.Errorf("%s: there is a deadline after %q", protocol, text)
				}
			}
		})
	}
}
