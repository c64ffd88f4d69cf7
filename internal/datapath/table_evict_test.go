package datapath

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func (r *rig) room() (room directorRoom) {
	r.t.Helper()
	must.NoError(r.t, r.objects.Rooms.Lookup(uint32(0), &room))
	var err error
	room.Evicted, err = evictedConnections(r.objects.Rooms, r.table.cpuBatches())
	must.NoError(r.t, err)
	return room
}

// hasConnection reports whether the table lists a client's connection.
func (r *rig) hasConnection(f flow) bool {
	r.t.Helper()
	c, err := r.table.firstConnection(func(c lvs.Connection) bool { return c.Client == f.from && c.Virtual == f.to })
	must.NoError(r.t, err)
	return c != nil
}

// handshakes establishes the connections of the clients from first to before end.
func (r *rig) handshakes(client func(int) flow, first, end int) {
	r.t.Helper()
	for i := first; i < end; i++ {
		r.follow(client(i), flagSYN)
		r.establish(client(i))
	}
}

// auditToTheEnd checks the counts, lets all connections expire, and checks that nothing is left.
func (r *rig) auditToTheEnd() {
	r.t.Helper()

	wrong := r.auditCounts()
	r.expireAll()
	wrong = slices.Concat(wrong, r.auditCounts(), r.auditEmpty())
	if wrong != nil {
		r.t.Errorf("%.200q", wrong)
	}
}

// TestWhatGivesWay checks in which states a connection in a full table is evicted for a new client.
func TestWhatGivesWay(t *testing.T) {
	const fin = flagFIN | flagACK
	for _, row := range []struct {
		name           string
		forwarding     lvs.Forwarding
		client, server byte // their last packets
		idle           uint32
		pinned         bool
		evicted        bool
	}{
		{name: "ESTABLISHED", forwarding: lvs.Masquerade, client: flagACK, idle: 800_000},
		{name: "CLOSE_WAIT", forwarding: lvs.Masquerade, client: fin, idle: 50_000},
		{name: "TIME_WAIT", forwarding: lvs.Masquerade, client: fin, server: fin, idle: 100, evicted: true},
		{name: "TIME_WAIT, not quiet yet", forwarding: lvs.Masquerade, client: fin, server: fin, idle: 99},
		{name: "CLOSE", forwarding: lvs.Masquerade, client: flagRST, idle: 100, evicted: true},
		{name: "CLOSE, pinned", forwarding: lvs.Masquerade, client: flagRST, idle: 100, pinned: true},
		{name: "FIN_WAIT", forwarding: lvs.DirectRoute, client: fin, idle: 9_999},
		{name: "an old FIN_WAIT", forwarding: lvs.DirectRoute, client: fin, idle: 10_000, evicted: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := newRig(t, 64)
			client := fullService(r, row.forwarding)
			r.handshakes(client, 0, 64)
			r.follow(client(0), row.client)
			r.turn(25)
			if row.server != 0 {
				r.receive(r.back, flow{lvs.TCP, stateServer, client(0).from}.frame(backMAC, row.server))
				r.turn(25)
			}

			r.follow(client(0), flagACK) // it pins a closed connection, and must let go of it
			r.turn(row.idle)
			if row.pinned { // a frame for another host finds the entry, and stops there
				r.receive(r.front, client(0).frame(routerMAC, flagACK))
			}

			r.receive(r.front, client(64).frame(frontMAC, flagSYN))
			gone := !r.hasConnection(client(0))
			begun := r.hasConnection(client(64))
			counted := r.room().Evicted == 1
			if gone != row.evicted || begun != row.evicted || counted != row.evicted {
				t.Errorf("the old one is gone: %t, the new one there: %t, counted: %t; want all %t",
					gone, begun, counted, row.evicted)
			}

			r.auditToTheEnd()
		})
	}
}

// TestOldestGivesWayFirst: the clock stands still while four closed connections make room, one by one.
func TestOldestGivesWayFirst(t *testing.T) {
	r := newRig(t, 1024)
	client := fullService(r, lvs.Masquerade)
	r.handshakes(client, 0, 1024)

	closed := []int{700, 3, 1023, 250}
	for _, i := range closed {
		r.reset(client(i))
		r.turn(100)
	}

	for n, i := range closed {
		r.handshakes(client, 1024+n, 1025+n)
		if r.hasConnection(client(i)) {
			t.Errorf("new connection %d did not evict the oldest", n)
		}
	}

	for i := range 1024 + len(closed) {
		if !slices.Contains(closed, i) {
			r.bothWays(client(i))
		}
	}

	r.auditToTheEnd()
}

// TestRatesOfTheGuide: at these rates every short connection gets an entry, while the table turns over three times.
func TestRatesOfTheGuide(t *testing.T) {
	const size, batch = 1024, 128
	for forwarding, row := range map[lvs.Forwarding]struct {
		perSecond uint32
		last      byte
	}{lvs.Masquerade: {5 * size, flagRST}, lvs.DirectRoute: {size / 20, flagFIN | flagACK}} {
		t.Run(forwarding.String(), func(t *testing.T) {
			r := newRig(t, size)
			client := fullService(r, forwarding)
			for i := range 4 * size {
				if i%batch == 0 {
					r.turn(batch * 1000 / row.perSecond)
				}
				r.handshakes(client, i, i+1)
				r.follow(client(i), row.last)
			}

			if begun := r.listing()[0].Stats.Conns; begun != 4*size {
				t.Errorf("%d of %d connections got an entry; outcomes %v", begun, 4*size, r.outcomes())
			}
		})
	}
}
