package console

import (
	"io"
	"maps"
	"net"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestIdleConnectionsKeepNobodyOut(t *testing.T) {
	s := newSite(t)
	stream := s.admin().open("GET /v1/stream", nil)
	defer stream.Close()
	for i := range maxConnections + 50 { // one from each address, so only the login protects the oldest
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(i>>8), byte(i))}}
		conn, err := dialer.Dial("tcp", s.host)
		must.NoError(t, err)
		defer conn.Close()
	}
	s.browser().logIn("ok", "admin", password).reads("ok")
	_, err := io.CopyN(io.Discard, stream, 1000)
	must.NoError(t, err)

	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()
	equal(t, "connections of the first browser", 1, s.connections.bySource["127.0.1.1/32"])
	equal(t, "within the limit", true, len(s.connections.open) <= maxConnections)
}

func TestClosedConnectionsAreForgotten(t *testing.T) {
	t.Parallel()

	cs := newConnections()
	a, b := net.Pipe()
	equal(t, "admitted", true, cs.admit(a) && cs.admit(b))
	cs.closed(a)
	cs.closed(a) // the server reports an evicted connection too
	equal(t, "counts by source", []int{1}, slices.Collect(maps.Values(cs.bySource)))
	cs.closed(b)
	equal(t, "entries", 0, len(cs.open)+len(cs.bySource))
}
