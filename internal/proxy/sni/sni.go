// Package sni reads the beginning of a connection, to learn which name a TLS client asks for (RFC
// 6066, Section 3). It sends nothing, so the handshake can still be made, here or by a server.
package sni

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

const (
	maxBytes        = 32 << 10 // a browser's ClientHello has 2 KiB
	handshakeRecord = 22       // the first byte that a TLS client sends
)

// A Hello is what a client has sent first.
type Hello struct {
	Bytes     []byte   // all that was read; it may go beyond the ClientHello
	Name      string   // as it came; empty if there is none, or the bytes are no ClientHello
	Protocols []string // offered by ALPN
}

var errEnough = errors.New("the ClientHello is read")

// Read waits for a ClientHello, or for the first byte of anything else. A client that is silent for
// the whole timeout has an empty Hello: it may be waiting for the server. It is an error if the
// client leaves before its first byte, or within a ClientHello.
func Read(conn net.Conn, timeout time.Duration) (Hello, error) {
	_ = conn.SetReadDeadline(time.Now().Add(timeout)) // the read reports a closed connection
	defer func() { _ = conn.SetReadDeadline(time.Time{}) }()

	r := &recorder{Conn: conn}

	// The callback ends the handshake, so that always fails.
	_ = tls.Server(r, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		r.hello.Name = hello.ServerName
		r.hello.Protocols = hello.SupportedProtos
		return nil, errEnough
	}}).Handshake()

	if len(r.hello.Bytes) == 0 && errors.Is(r.err, os.ErrDeadlineExceeded) {
		return Hello{}, nil
	}

	return r.hello, r.err
}

// A recorder keeps what crypto/tls reads, and drops the alert that it writes.
type recorder struct {
	net.Conn
	hello Hello
	err   error // of the connection
}

func (r *recorder) Read(p []byte) (n int, err error) {
	// crypto/tls would wait for five bytes, but another protocol may begin with fewer.
	read := r.hello.Bytes
	if len(read) > 0 && read[0] != handshakeRecord || len(read) == maxBytes {
		return 0, io.EOF
	}

	n, r.err = r.Conn.Read(p[:min(len(p), maxBytes-len(read))])
	r.hello.Bytes = append(read, p[:n]...)
	return n, r.err
}

func (r *recorder) Write(p []byte) (int, error) { return len(p), nil }
