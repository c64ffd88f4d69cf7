package nameserver

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

type fakeConn struct{ closed bool }

func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

func TestConnectionLimits(t *testing.T) {
	var table connections
	add := func(network, n int) (conns []*fakeConn) {
		for range n {
			conns = append(conns, &fakeConn{})
			table.add(conns[len(conns)-1], netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, byte(network)}))
		}
		return conns
	}

	resolver := add(0, 1)[0]
	flood := add(1, 1000)
	if resolver.closed || !flood[999-maxPerNetwork].closed || flood[1000-maxPerNetwork].closed {
		t.Error("a flood from one network must displace its own oldest connections, and only those")
	}

	for network := range 200 {
		add(2+network, 2)
	}

	if len(table.open) != maxConnections || !resolver.closed {
		t.Errorf("%d connections are open; the oldest is closed: %v", len(table.open), resolver.closed)
	}
}

func TestPoolState(t *testing.T) {
	server := func(weight int32, hasRun bool) status.ServerStatus {
		return status.ServerStatus{Weight: weight, Checks: []status.CheckStatus{{HasRun: hasRun}}}
	}
	for _, row := range []struct {
		name       string
		quorum     bool
		servers    []status.ServerStatus
		up, hasRun bool
	}{
		{"one has passed", true, []status.ServerStatus{server(1, false), server(1, true)}, true, true},
		{"none is checked yet", true, []status.ServerStatus{server(1, false)}, false, false},
		{"all are drained", true, []status.ServerStatus{server(0, true)}, false, true},
		{"no quorum", false, []status.ServerStatus{server(1, true)}, false, true},
	} {
		got := poolState(&status.VirtualStatus{Quorum: row.quorum, Servers: row.servers})
		if got.Up != row.up || got.HasRun != row.hasRun {
			t.Errorf("%s: got %+v", row.name, got)
		}
	}
}
