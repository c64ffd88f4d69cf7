package member

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A gate is the cluster port's TLS listener. The agent runs as root, so it parses a request only if
// Session.MayAsk allows the client. All others get a fixed refusal.
type gate struct {
	net.Listener
	session *cluster.Session
}

func (g gate) Accept() (net.Conn, error) {
	accepted, err := g.Listener.Accept()
	if err != nil {
		return nil, err
	}

	secure := tls.Server(accepted, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return g.session.OpenTLS()
	}})
	return &gatedConn{secure, secure, sync.OnceValue(func() error { return g.check(secure) })}, nil
}

// check completes the handshake, and refuses a client that may not ask. It returns io.EOF then, to
// which net/http adds no answer.
func (g gate) check(c *tls.Conn) error {
	if err := errors.Join(c.SetDeadline(time.Now().Add(requestTimeout)), c.Handshake()); err != nil {
		return io.EOF
	}

	err := g.session.MayAsk(c.ConnectionState())
	if err == nil {
		return nil
	}

	body, _ := json.Marshal(control.Refuse(http.StatusForbidden, err.Error())) // it has only strings
	refusal := http.Response{
		StatusCode:    http.StatusForbidden,
		ProtoMajor:    1,
		ProtoMinor:    1,
		Close:         true,
		Header:        http.Header{"Content-Type": {"application/json"}},
		ContentLength: int64(len(body)),
		Body:          io.NopCloser(bytes.NewReader(body)),
	}

	// A client drops an answer that precedes its request, or that a reset overtakes.
	if _, err := io.CopyN(io.Discard, c, 1); err == nil && refusal.Write(c) == nil {
		_, _ = io.CopyN(io.Discard, c, 2*maxRequest)
	}

	return io.EOF
}

// A gatedConn gives net/http no byte before the gate's check has passed.
type gatedConn struct {
	net.Conn
	tls   *tls.Conn
	check func() error
}

func (c *gatedConn) Read(p []byte) (int, error) {
	if err := c.check(); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}
