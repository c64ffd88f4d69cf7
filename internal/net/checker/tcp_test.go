package checker

import (
	"net"
	"net/netip"
	"testing"
)

func TestTCP(t *testing.T) {
	t.Parallel()

	l := serveTCP(t, silent)
	bound := endpointOf(l)
	bound.Bind = netip.MustParseAddrPort("127.0.0.9:0")

	for range 3 { // the socket is used again
		if got := probeOnce(t, Check{Kind: KindTCP, Endpoint: endpointOf(l)}); got != "ok" {
			t.Errorf("a server: %s", got)
		}
		if got := probeOnce(t, Check{Kind: KindTCP, Endpoint: closedPort(t)}); got != "connection refused" {
			t.Errorf("nobody: %s", got)
		}
	}

	if got := probeOnce(t, Check{Kind: KindTCP, Endpoint: bound}); got != "ok" {
		t.Errorf("from another address: %s", got)
	}

	six, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Fatal(err)
	}
	defer six.Close()

	if got := probeOnce(t, Check{Kind: KindTCP, Endpoint: endpointOf(six)}); got != "ok" {
		t.Errorf("IPv6: %s", got)
	}
}
