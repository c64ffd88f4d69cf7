package console

import (
	"io"
	"net"
	"testing"
)

func TestIdleConnectionsKeepNobodyOut(t *testing.T) {
	s := newSite(t)
	stream := s.admin().open("GET /v1/stream", nil)
	defer stream.Close()
	for i := range maxConnections + 50 { // one from each address, so only the login protects the oldest
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(i>>8), byte(i))}}
		conn, err := dialer.Dial("tcp", s.host)
		must(t, err)
		defer conn.Close()
	}
	s.browser().logIn("ok", "admin", password).reads("ok")
	_, err := io.CopyN(io.Discard, stream, 1000)
	must(t, err)

	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()
	equal(t, "connections of the first browser", 1, s.connections.bySource["127.0.1.1/32"])
	equal(t, "within the limit", true, len(s.connections.open) <= maxConnections)
}
