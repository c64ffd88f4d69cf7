package datapath

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

const (
	waits  = "drop await"
	resets = "answer reset"
)

// stray sends a segment that a client repeats, and compares its outcome.
func (p *persistScene) stray(client int, ack uint32, want string) {
	p.t.Helper()

	request := p.family.request(lvs.TCP, 80).snat(p.flowOf(client).from)
	p.counted(map[string]uint64{want: 1}, func() {
		_, out := p.receive(p.front, tcpSegment{flags: "A", seq: 7, ack: ack, data: "GET"}.in(p.t, request))
		if want != resets {
			return
		}

		got, back := readSegment(p.t, out)
		if got.String() != (tcpSegment{flags: "R", seq: ack}).String() || back.to != request.from {
			p.t.Errorf("%v gets %v, want the client's RST", back.to, got)
		}
	})
}

func (p *persistScene) syncIsBehind() {
	must.NoError(p.t, p.objects.SyncNews.Put(uint32(0), directorSyncNews{Behind: p.now}))
}

// TestUnknownWaits: on an announced VIP, a client without an entry waits for sync, and is then reset.
func TestUnknownWaits(t *testing.T) {
	for _, f := range families {
		t.Run(f.name, func(t *testing.T) {
			p := newECMPScene(t, f, "wlc", 0)
			p.stray(1, 100, waits)
			p.turn(1999)
			p.stray(1, 100, waits)
			p.turn(1)
			p.stray(1, 100, resets)
			p.stray(2, 100, waits)
			p.stray(1, 1<<30, waits) // another connection from the same port
			p.counted(map[string]uint64{waits: 1}, func() { p.routeOf(p.flowOf(1).frame(frontMAC, flagRST)) })

			p.turn(59_999)
			p.syncIsBehind()
			p.stray(2, 100, waits)
			p.turn(1)
			p.stray(2, 100, resets)
			p.stray(3, 100, waits)
			p.turn(2998)
			p.stray(3, 100, waits)
			p.turn(1) // nothing has said for 3 s that sync is behind
			p.stray(3, 100, resets)
		})
	}
}

// TestUnknownInFlood: a client that gets no row is reset at once, unless sync is behind or connections move here.
func TestUnknownInFlood(t *testing.T) {
	p := newECMPScene(t, families[0], "wlc", 0)
	m := p.mirror()
	m.changes(t, false)
	p.routeOf(p.flowOf(9).frame(frontMAC, flagSYN))
	p.routeOf(p.flowOf(9).frame(frontMAC, flagACK))

	synced := m.changes(t, false)
	synced[0].Client = p.flowOf(2).from

	rows, err := mapWords(p.objects.Waiters)
	must.NoError(t, err)
	defer rows.close() //nolint:errcheck // it is written

	for i := range rows.elements {
		rows.elements[i] = uint64(p.now)<<32 | 2 // no client has this tag
	}

	p.stray(1, 100, resets)
	p.syncIsBehind()
	p.stray(1, 100, waits)
	p.turn(3000)
	_, err = m.Adopt(synced)
	must.NoError(t, err)
	p.stray(1, 100, resets)
	p.stray(2, 100, "forward route")
	p.stray(1, 100, waits)
	p.turn(3000)
	p.stray(1, 100, resets)
	p.turn(2000) // the flood's rows are 8 s old
	p.stray(1, 100, waits)
}

// TestUnknownOnOtherVIPs: neither a full table nor connections that stay awaited keep a client from the host's reset.
func TestUnknownOnOtherVIPs(t *testing.T) {
	p := newECMPScene(t, families[0], "wlc", 0)
	p.service.Flags = 0
	server := p.routed(0, 1)
	server.Forwarding = lvs.Masquerade
	p.refill(server)
	control := p.table.control.at(0)
	control.Overflow = p.now
	p.stray(1, 100, "pass no_connection")

	control.Await = p.now + 100_000
	p.stray(1, 100, waits)
	p.turn(59_999)
	p.stray(1, 100, waits)
	p.turn(1)
	p.stray(1, 100, "pass no_connection")
}
