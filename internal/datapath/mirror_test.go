package datapath

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// mirror returns a Mirror over the rig's maps and programs.
func (r *rig) mirror() *Mirror {
	r.t.Helper()

	m := NewMirror()
	m.table = r.table
	m.adopt = r.objects.AdoptBatch
	m.checked = time.Now().Add(time.Hour)
	must.NoError(r.t, m.attach(1))
	r.t.Cleanup(func() { must.NoError(r.t, m.conns.close()) })

	return m
}

// changes returns the connections that Changes reports, sorted. With all, it begins with the whole table.
func (m *Mirror) changes(t *testing.T, all bool) (reported []lvs.SyncedConnection) {
	t.Helper()

	add := func(c lvs.SyncedConnection) { reported = append(reported, c) }
	if all {
		next, err := m.Page(0, add)
		if next != 0 || err != nil {
			t.Fatalf("the first page ends at %d: %v", next, err)
		}
	}

	must.NoError(t, m.Changes(add))
	slices.SortFunc(reported, func(a, b lvs.SyncedConnection) int {
		return a.Virtual.Compare(b.Virtual)*4 + a.Client.Compare(b.Client)*2 + int(a.Protocol) - int(b.Protocol)
	})
	return reported
}

// openConnection opens a connection, and returns a later packet of it.
func (r *rig) openConnection(f family, p lvs.Protocol, port uint16) ipPacket {
	r.t.Helper()
	in := f.request(p, port)
	r.receive(r.front, in.frame(r.t))
	in.flags = "A"
	r.receive(r.front, in.frame(r.t))
	return in
}

// TestAdopt: a director that adopts connections forwards their packets to the same servers, including NAT replies. It
// syncs them to its peers only after packets have arrived.
func TestAdopt(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		for forwarding, port := range forwardings {
			in := r.openConnection(f, p, port)
			reported := m.changes(t, false)

			want := lvs.SyncedConnection{
				Protocol: p, Client: in.from, Virtual: in.to, Destination: netip.AddrPortFrom(f.server, port), Forwarding: forwarding,
				NoOutput: forwarding == lvs.DirectRoute, Inactive: p == lvs.UDP, Timeout: 300 * time.Second,
			}

			if forwarding == lvs.Masquerade {
				want.Destination = netip.AddrPortFrom(f.server, serverPort)
			}

			if p == lvs.TCP {
				want.State = lvs.StateEstablished
				want.Timeout = 900 * time.Second
			}

			if diff := cmp.Diff([]lvs.SyncedConnection{want}, reported, cmpopts.EquateComparable(netip.AddrPort{})); diff != "" {
				t.Fatalf("told of %v (-want +got):\n%s", forwarding, diff)
			}
			if again := m.changes(t, false); again != nil {
				t.Errorf("told again of what has not changed: %v", again)
			}

			r.expireAll()
			if n, err := m.Adopt(reported); n != 1 || err != nil {
				t.Fatalf("adopted %d, %v", n, err)
			}
			if wrong := r.auditCounts(); wrong != nil {
				t.Error(wrong)
			}
			if back := m.changes(t, false); back != nil {
				t.Errorf("told back: %v", back)
			}

			if forwarding == lvs.Masquerade { // the server may be the first to send
				reply := f.reply(p)
				reply.flags = "A"
				r.wants("the server's packet", r.back, reply.frame(t), xdpRedirect, f.toClient(reply).frame(t))
			}

			r.wants("the client's packet", r.front, in.frame(t), xdpRedirect, f.toServer(in, forwarding).frame(t))
			if ours := m.changes(t, false); len(ours) != 1 {
				t.Errorf("after a packet others are told of %v", ours)
			}
			if n, err := m.Adopt(reported); n != 1 || err != nil {
				t.Fatalf("told of the same again: adopted %d, %v", n, err)
			}
			if all := m.changes(t, true); len(all) != 1 {
				t.Errorf("who asks for all is told of %v", all)
			}

			r.expireAll()
		}
	})
}

// TestChangesOf checks which connections are sent to the peers, and when they are sent again.
func TestChangesOf(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	f := families[0]
	in := f.request(lvs.TCP, routePort)
	r.receive(r.front, in.frame(t))
	if reported := m.changes(t, false); reported != nil {
		t.Errorf("told of a half-open one: %v", reported)
	}

	in.flags = "A"
	r.receive(r.front, in.frame(t))
	if reported := m.changes(t, false); len(reported) != 1 {
		t.Errorf("of an established one: %v", reported)
	}

	for _, step := range []struct {
		seconds uint32
		want    int
	}{{200, 0}, {30, 1}, {200, 0}, {30, 1}} {
		r.turn(step.seconds * 1000)
		r.receive(r.front, in.frame(t))
		if reported := m.changes(t, false); len(reported) != step.want {
			t.Errorf("%d seconds later, with packets: %v, want %d", step.seconds, reported, step.want)
		}
	}

	in.flags = "FA"
	r.receive(r.front, in.frame(t))

	reported := m.changes(t, false)
	if len(reported) != 1 || reported[0].State != lvs.StateFinWait || !reported[0].Inactive {
		t.Errorf("when it ends: %v", reported)
	}

	r.expireAll()
	if reported := m.changes(t, true); reported != nil {
		t.Errorf("of one that is over: %v", reported)
	}
}

// TestAdoptTemplate: persistence survives a takeover, for services by address and by mark.
func TestAdoptTemplate(t *testing.T) {
	for _, f := range families {
		t.Run(f.name, func(t *testing.T) {
			p := newPersistScene(t, f, nil)
			m := p.mirror()
			clients := []int{1, 2, 3, 4, 5}
			before := p.servers(80, clients...)
			reported := m.changes(t, true)

			p.expireAll()
			if n, err := m.Adopt(reported); n != len(clients) || err != nil {
				t.Fatalf("adopted %d of %d, %v", n, len(reported), err)
			}

			p.connect(p.client(99), 80) // the next in turn is another now
			if diff := cmp.Diff(before, p.servers(80, clients...)); diff != "" {
				t.Errorf("servers (-before +after):\n%s", diff)
			}
		})
	}
}

// TestAdoptWaits: a synced connection waits for its server to be added. The end of an old connection does not replace a
// newer one.
func TestAdoptWaits(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	f := families[1]
	in := r.openConnection(f, lvs.TCP, masqPort)
	reported := m.changes(t, true)

	r.expireAll()
	key := f.service(lvs.TCP, masqPort)
	must.NoError(t, r.table.DeleteService(key))
	r.emptyTrash()
	if n, err := m.Adopt(reported); n != 0 || err != nil || m.Waiting() != 1 {
		t.Fatalf("without its service: adopted %d, waiting %d, %v", n, m.Waiting(), err)
	}

	r.addService(key, f.destination(serverPort, lvs.Masquerade, 1))
	m.servers = serverIndex{}
	if n, err := m.Adopt(nil); n != 1 || err != nil || m.Waiting() != 0 {
		t.Fatalf("when it comes: adopted %d, waiting %d, %v", n, m.Waiting(), err)
	}

	r.wants("the client's packet", r.front, in.frame(t), xdpRedirect, f.toServer(in, lvs.Masquerade).frame(t))

	other := f.destination(serverPort, lvs.Masquerade, 1)
	other.Addr = netip.AddrPortFrom(f.server.Next(), serverPort)
	must.NoError(t, r.table.AddDestination(key, other))
	m.servers = serverIndex{}

	ended := reported[0]
	ended.Destination = other.Addr
	ended.State = lvs.StateFinWait
	ended.Inactive = true
	if n, err := m.Adopt([]lvs.SyncedConnection{ended}); n != 0 || err != nil {
		t.Errorf("the end of an older connection: adopted %d, %v", n, err)
	}

	moved := reported[0]
	moved.Destination = other.Addr
	if n, err := m.Adopt([]lvs.SyncedConnection{moved}); n != 1 || err != nil {
		t.Errorf("the same with another server: adopted %d, %v", n, err)
	}
	if wrong := r.auditCounts(); wrong != nil {
		t.Error(wrong)
	}
}

// TestAdoptStale: a peer's outdated copy does not replace an entry that has seen later packets.
func TestAdoptStale(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	f := families[0]
	in := r.openConnection(f, lvs.TCP, routePort)
	old := m.changes(t, true)
	old[0].Timeout -= 20 * time.Second // its last packet was as long ago
	r.turn(10_000)
	in.flags = "FA"
	r.receive(r.front, in.frame(t))
	if n, err := m.Adopt(old); n != 0 || err != nil {
		t.Errorf("adopted %d, %v", n, err)
	}
	if reported := m.changes(t, true); len(reported) != 1 || reported[0].State != lvs.StateFinWait {
		t.Errorf("the connection is now %v", reported)
	}
}

// TestSlowChangesOfLargeTable: when the sets are scanned in turns, the next scan still finds a new
// connection, and a full round finds its close.
func TestSlowChangesOfLargeTable(t *testing.T) {
	tier.Slow(t)

	r := newRig(t, 1024)
	m := r.mirror()
	client := fullService(r, lvs.DirectRoute)

	scan := func(times int) (reported int) {
		for range times {
			m.live.Store(maxTurns * entriesPerTurn)
			reported += len(m.changes(t, false))
		}
		return reported
	}

	for i := range 20 {
		r.follow(client(i), flagSYN)
		halfOpen := scan(1)
		r.establish(client(i))

		established := scan(1)
		r.reset(client(i))
		if closed := scan(maxTurns); halfOpen != 0 || established != 1 || closed != 1 || m.Len() != i+1 {
			t.Fatalf("connection %d was told %d, %d and %d times, want 0, 1 and 1; Len is %d",
				i, halfOpen, established, closed, m.Len())
		}
	}
}
