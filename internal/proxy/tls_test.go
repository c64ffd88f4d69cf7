package proxy

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func startTLS(t *testing.T) *fixture {
	return start(t, site(freePort(t)+" tls\ncertificate "+pemFile(t, "a"), addressOf(backend(t, "~"))))
}

func TestProhibitedCiphersGetHTTP1(t *testing.T) {
	const (
		cbc = tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA
		gcm = tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
		rsa = tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
	)
	both := []string{"h2", "http/1.1"}
	f := startTLS(t)

	for _, row := range []struct {
		name      string
		version   uint16
		ciphers   []uint16
		protocols []string
		want      string
	}{
		{"a prohibited cipher", tls.VersionTLS12, []uint16{cbc}, both, "http/1.1"},
		{"an allowed cipher for another key", tls.VersionTLS12, []uint16{cbc, rsa}, both, "http/1.1"},
		{"an allowed cipher", tls.VersionTLS12, []uint16{cbc, gcm}, both, "h2"},
		{"TLS 1.3", tls.VersionTLS13, []uint16{cbc}, both, "h2"},
		{"only HTTP/2", tls.VersionTLS12, []uint16{cbc}, []string{"h2"}, "h2"},
	} {
		c := tls.Client(f.dial(), &tls.Config{
			InsecureSkipVerify: true,
			MaxVersion:         row.version,
			CipherSuites:       row.ciphers,
			NextProtos:         row.protocols,
		})

		must.NoError(t, c.Handshake())
		expect(t, row.name, c.ConnectionState().NegotiatedProtocol, row.want)

		if row.want == "http/1.1" {
			client := &conn{Conn: c, in: bufio.NewReader(c)}
			expect(t, row.name, client.send(plainGet), "~")
		}
	}
}

// A strictConn fails at its end, because Go's TLS takes a bare end for close_notify.
type strictConn struct{ net.Conn }

func (c strictConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == io.EOF {
		err = errors.New("the connection has ended without close_notify")
	}
	return n, err
}

func TestStopSendsCloseNotify(t *testing.T) {
	t.Parallel() // it waits for the grace

	for protocol, request := range map[string]string{"http/1.1": plainGet, "h2": http2 + slowStream(1)} {
		f := startTLS(t)
		c := tls.Client(strictConn{f.dial()}, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})

		fmt.Fprint(c, request)
		must.Get(bufio.NewReader(c).ReadString('~'))

		go f.stop()
		_, err := io.ReadAll(c)
		expect(t, protocol, err, nil)
	}
}
