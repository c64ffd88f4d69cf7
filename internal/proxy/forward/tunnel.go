package forward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// minTunnelTimeout lets a WebSocket without pings stay open under the default timeout.
const minTunnelTimeout = time.Hour

// upgradeOf returns the protocols that a request may switch to (RFC 9110, Section 7.8). It returns ""
// if a protocol carries further HTTP requests, because these requests would pass no guard.
func upgradeOf(r *message.Request) string {
	if r.Version != message.HTTP11 || !r.Header.HasToken("Connection", "upgrade") {
		return ""
	}

	protocols := r.Header.Join("Upgrade", ", ")
	isSeparator := func(c rune) bool { return !httpguts.IsTokenRune(c) }
	for _, word := range strings.FieldsFunc(strings.ToLower(protocols), isSeparator) {
		if strings.HasPrefix(word, "h2") || word == "http" || word == "tls" {
			return ""
		}
	}

	return protocols
}

// tunnel passes on a 101 response, and then copies in both directions until the connections end.
func (x *exchange) tunnel(conn *http1.Conn, reason message.Reason) error {
	h := x.out.Header()
	protocol := h.Get("Upgrade")
	requested := x.upgrade != "" && protocol != "" && httpguts.HeaderValuesContainsToken([]string{x.upgrade}, protocol)
	if !requested {
		return fmt.Errorf("the server switched to %.40q, which the client did not ask for", protocol)
	}

	// The new protocol begins after the request's body.
	x.in.awaitUpload()
	if ended, err := x.in.state(); !ended {
		return cmp.Or(err, errors.New("the server switched protocols, and did not take the request's body"))
	}

	x.handler.tunnels.Add(1)
	defer x.handler.tunnels.Add(-1)

	// Only an HTTP/1.1 client can upgrade, and each such client is a Hijacker.
	client, fromClient, err := x.out.client.(message.Hijacker).Hijack()
	if err != nil {
		return err
	}
	defer client.Close()

	x.Status = http.StatusSwitchingProtocols
	x.out.hijacked = true
	server, fromServer := conn.Hijack()

	dropHopByHop(h)
	x.readServerHeader(h)
	x.hideAccel(h)
	x.out.edit(h, http.StatusSwitchingProtocols)
	h.Del("Content-Length")
	h.Update(message.Header{{Name: "Connection", Value: "Upgrade"}, {Name: "Upgrade", Value: protocol}})

	head := []byte("HTTP/1.1 101 " + reason.For(x.Status) + "\r\n")
	for _, f := range *h {
		head = appendField(head, f.Spelled(), f.Value)
	}
	head = append(head, "\r\n"...)
	head = append(head, fromServer...)

	in, out := x.runTunnel(client, server, head, fromClient, func() {
		conn.Abort()
		client.Close()
	})

	x.BytesIn = int64(len(fromClient)) + in
	x.BytesOut = int64(len(fromServer)) + out
	return nil
}

// runTunnel sends each side its first bytes, and then copies in both directions until the
// connections end. It returns how many bytes it has read from the client and from the server.
func (x *exchange) runTunnel(client, server net.Conn, toClient, toServer []byte, closeBoth func()) (in, out int64) {
	// The rule's tunnel timeout, if it has one, replaces all other timeouts.
	override := x.transfer().Tunnel
	t := &tunnel{timeout: cmp.Or(override, max(x.timeout, minTunnelTimeout)), close: closeBoth}
	c := side{client, cmp.Or(override, x.clientRead()), cmp.Or(override, x.clientWrite())}
	s := side{server, cmp.Or(override, x.serverRead()), cmp.Or(override, x.serverWrite())}

	unwatchHandler := context.AfterFunc(x.handler.closing, t.close)
	defer unwatchHandler()

	unwatchServer := x.attempt.server.AfterDown(t.close)
	defer unwatchServer()

	received := make(chan int64)
	go func() { received <- t.copy(s, c, toServer) }()
	out = t.copy(c, s, toClient)

	return <-received, out
}

// A side is one connection of a tunnel. Its readTimeout applies once the other side has closed its half.
type side struct {
	net.Conn
	readTimeout, writeTimeout time.Duration
}

// A tunnel ends when both sides have closed, when one fails, or when both are silent.
type tunnel struct {
	timeout    time.Duration
	close      func()
	reads      atomic.Uint64 // counts reads in both directions
	halfClosed atomic.Bool
}

// copy writes first, and then all that it reads. It returns the number of bytes read.
func (t *tunnel) copy(to, from side, first []byte) (total int64) {
	err := to.write(first)

	// A quiet connection waits with a small buffer, and a busy one borrows a large one.
	small := make([]byte, 2<<10)
	n := 0
	for err == nil {
		if n < len(small) {
			n, err = t.copyOnce(to, from, small)
		} else {
			large := copyBuffers.Get().(*[copySize]byte)
			n, err = t.copyOnce(to, from, large[:])
			copyBuffers.Put(large)
		}

		total += int64(n)
	}

	// A clean end is passed on as a half-close. Anything else ends both directions.
	if err != io.EOF || !to.closeWrite() {
		t.close()
		return total
	}

	// The other direction may be blocked in a read, with the deadline of an open tunnel.
	t.halfClosed.Store(true)
	_ = to.SetReadDeadline(time.Now().Add(to.readTimeout))
	return total
}

// copyOnce passes on the bytes of one read.
func (t *tunnel) copyOnce(to, from side, buffer []byte) (int, error) {
	readsBefore := t.reads.Load()

	// The flag is read after the deadline is set, or that deadline could replace the one of a half-close.
	_ = from.SetReadDeadline(time.Now().Add(t.timeout))
	if t.halfClosed.Load() {
		_ = from.SetReadDeadline(time.Now().Add(from.readTimeout))
	}

	n, err := from.Read(buffer)
	if n > 0 {
		t.reads.Add(1)
		if err := to.write(buffer[:n]); err != nil {
			return n, err
		}
	}

	// A timeout does not count if the other direction has been active meanwhile.
	if errors.Is(err, os.ErrDeadlineExceeded) && t.reads.Load() != readsBefore {
		return n, nil
	}

	return n, err
}

// closeWrite closes the sending half of the connection, and reports whether that was possible.
func (s side) closeWrite() bool {
	half, ok := s.Conn.(interface{ CloseWrite() error })
	return ok && half.CloseWrite() == nil
}

func (s side) write(p []byte) error {
	if len(p) == 0 {
		return nil
	}

	_ = s.SetWriteDeadline(time.Now().Add(s.writeTimeout))
	_, err := s.Write(p)
	return err
}
