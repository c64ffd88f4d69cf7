package checker

import (
	"bufio"
	"net"
	"testing"
	"time"

	"github.com/pires/go-proxyproto"

	"github.com/drover-lvs/drover/test/must"
)

func TestProxyHeader(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	defer listener.Close()

	c := Check{Timing: Timing{Timeout: time.Minute}, Endpoint: Endpoint{Addr: listener.Addr().(*net.TCPAddr).AddrPort(), ProxyHeader: true}}
	conn, err := c.dial(t.Context(), "tcp")
	must.NoError(t, err)
	conn.Close()

	server, err := listener.Accept()
	must.NoError(t, err)
	defer server.Close()

	if header, err := proxyproto.Read(bufio.NewReader(server)); err != nil || header.Version != 2 || !header.Command.IsLocal() {
		t.Errorf("the server got %+v, %v; want LOCAL of version 2", header, err)
	}
}
