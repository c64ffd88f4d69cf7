package datapath

import (
	"maps"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// newActiveFullNATScene is newFullNATScene on one of several active directors.
func newActiveFullNATScene(t *testing.T) *rig {
	t.Helper()

	r := newRig(t, 4096)
	for _, p := range fullNATPools {
		for _, protocol := range protocols {
			s := p.service(protocol)
			routed := p.server()
			s.Scheduler = "mh"
			s.Flags = lvs.ECMP
			routed.Forwarding = lvs.Tunnel
			r.addFullNAT(s, routed)
			must.NoError(t, r.table.EditDestination(s.ServiceKey, p.server())) // only the method changes
		}
	}

	return r
}

func flagged(s ipPacket, flags string) ipPacket {
	s.flags = flags
	return s
}

// TestECMPForwardsForOwner: a director sends a peer's connection on with the peer's local address,
// and never guesses one.
func TestECMPForwardsForOwner(t *testing.T) {
	r := newActiveFullNATScene(t)
	m := r.mirror()
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		c := m.changes(t, true)[0]
		r.expireAll()
		if c.Protocol == lvs.TCP {
			r.drops("before sync", r.front, f.request.frame(t))
		}

		c.Local = netip.AddrPortFrom(f.back.host(9), c.Local.Port())
		f.reply.to = c.Local
		if !m.adopts(t, c) {
			t.Fatalf("%+v was not adopted", c)
		}

		must.NoError(t, r.table.EndOrphans(func(a netip.Addr) bool { return a != c.Local.Addr() }))
		r.wantsAtServer(t, "request", f, f.request)

		counts, err := r.table.CountOwned(func(a netip.Addr) bool { return a == f.back.host(localHost) })
		if err != nil || len(counts) > 0 {
			t.Errorf("counted %v as ours, %v", counts, err)
		}

		must.NoError(t, r.table.EndOrphans(func(a netip.Addr) bool { return a == c.Local.Addr() }))
		r.receive(r.front, f.request.frame(t))
		if got := r.connectionFrom(f.request).Local; (got == c.Local) != (c.Protocol == lvs.TCP) {
			t.Errorf("without its owner it comes from %v; want only UDP to leave %v", got, c.Local)
		}

		r.expireAll()
	})
}

// TestECMPOwnerSeesReplies: the owner's entry follows what the director with the requests reports.
func TestECMPOwnerSeesReplies(t *testing.T) {
	r := newActiveFullNATScene(t)
	p := fullNATPools[0]
	m := r.mirror()
	const open, serverClosed, clientClosed, over = lvs.StateEstablished, lvs.StateFinWait, lvs.StateCloseWait, lvs.StateTimeWait
	for _, row := range []struct {
		name         string
		handshake    bool          // the client's ACK went to the peer
		reply        string        // the flags of our last packet
		theirs, want lvs.State     // the report, and our state after it
		age          time.Duration // of the peer's last packet, in seconds
		otherPort    bool          // the report is about the client's last connection
		left         int
	}{
		{name: "the peer has the handshake's ACK", handshake: true, reply: "A", theirs: open, age: 1, want: open, left: 1},
		{name: "the client resets a download", reply: "A", theirs: lvs.StateClose, age: 1, want: lvs.StateClose},
		{name: "the client closes first", reply: "A", theirs: clientClosed, age: 1, want: clientClosed, left: 1},
		{name: "the server closes first", reply: "FA", theirs: clientClosed, age: 1, want: over},
		{name: "our own close comes back", reply: "FA", theirs: serverClosed, want: serverClosed, left: 1},
		{name: "an old close", reply: "A", theirs: over, age: 10, want: open, left: 1},
		{name: "a late refresh", reply: "FA", theirs: open, want: serverClosed, left: 1},
		{name: "a late close", reply: "R", theirs: clientClosed, want: lvs.StateClose},
		{name: "a refresh crosses a reset", reply: "R", theirs: open, want: lvs.StateClose},
		{name: "the port's last connection closes", reply: "A", theirs: over, otherPort: true, want: open, left: 1},
	} {
		r.expireAll()
		syn := p.front.request(lvs.TCP, p.port)
		r.receive(r.front, syn.frame(t))

		f := r.flowOf(p, syn)
		if !row.handshake {
			r.receive(r.front, f.request.frame(t))
		}

		r.receive(r.back, flagged(f.reply, row.reply).frame(t))
		c := lvs.SyncedConnection{
			Protocol: lvs.TCP, Client: syn.from, Virtual: syn.to, Destination: f.reply.from, Local: f.reply.to, Forwarding: lvs.FullNAT,
			State: row.theirs, Inactive: row.theirs != open, Timeout: lvs.DefaultTCPTimeouts[row.theirs] - row.age*time.Second,
		}

		if row.otherPort {
			c.Local = netip.AddrPortFrom(p.back.host(9), 2000)
		}

		m.adopts(t, c)
		if got := r.connectionFrom(syn); got.State != row.want || got.Local != f.reply.to {
			t.Errorf("%s: %v from %v, want %v from %v", row.name, got.State, got.Local, row.want, f.reply.to)
		}

		owned := func() int {
			counts, err := r.table.CountOwned(func(a netip.Addr) bool { return a == f.reply.to.Addr() })
			must.NoError(t, err)
			return counts[f.reply.to.Addr()]
		}

		r.turn(lingerTime - 1)
		if row.want == over && owned() != 1 {
			t.Errorf("%s: it is not counted while its last packets may be repeated", row.name)
		}

		r.turn(1)
		if owned() != row.left {
			t.Errorf("%s: %d are left, want %d", row.name, owned(), row.left)
		}

		c.State = open
		c.Inactive = false
		c.Timeout = lvs.DefaultTCPTimeouts[open]
		if row.theirs == lvs.StateClose && !m.adopts(t, c) {
			t.Errorf("%s: the client can't reuse its port", row.name)
		}
		if wrong := r.auditCounts(); wrong != nil {
			t.Errorf("%s: %v", row.name, wrong)
		}
	}
}

// TestCountOwned: without local addresses the replies come to the director's own. A service of VRRP doesn't count.
func TestCountOwned(t *testing.T) {
	r := newRig(t, 4096)
	p := fullNATPools[0]
	for i, flags := range []lvs.ServiceFlags{0, lvs.ECMP} {
		p.port++
		r.addFullNAT(lvs.Service{ServiceKey: p.front.service(lvs.TCP, p.port), Scheduler: "rr", Flags: flags}, p.server())
		slot, err := r.table.slotOf(p.front.service(lvs.TCP, p.port), p.server().Addr)
		must.NoError(t, err)
		r.table.dests.at(slot).Source = mapped(p.back.host(1))

		own := r.openFullNAT(p, lvs.TCP, p.port).reply.to.Addr()
		want := map[netip.Addr]int{}
		if i > 0 {
			want[own] = 1
		}
		if got, err := r.table.CountOwned(func(netip.Addr) bool { return false }); err != nil || !maps.Equal(got, want) {
			t.Errorf("with flags %#x: %v, %v; want %v", flags, got, err, want)
		}
	}
}
