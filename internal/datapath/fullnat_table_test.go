package datapath

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestServicesLocalAddresses: a service's addresses are read back as they were set, survive changes
// of its servers, and apply to new connections only. Each service counts its own connections.
func TestServicesLocalAddresses(t *testing.T) {
	r := newFullNATScene(t)
	p := fullNATPools[0]
	s, other := p.service(lvs.TCP), p.service(lvs.UDP)
	old := r.openFullNAT(p, lvs.TCP, clientPort)

	var most []netip.Addr
	for i := range lvs.MaxLocalAddresses {
		most = append(most, families[1].host(byte(i)))
	}

	for _, s.Local = range []lvs.LocalAddresses{lvs.NewLocalAddresses(most...), {}, lvs.NewLocalAddresses(p.back.host(9))} {
		must.NoError(t, r.table.EditService(s))
		must.NoError(t, r.table.EditDestination(s.ServiceKey, p.server()))

		for _, want := range []lvs.Service{s, other} {
			if got, err := r.table.Service(want.ServiceKey); err != nil || got.Local != want.Local {
				t.Errorf("%v has %v, %v; want %v", want.ServiceKey, got.Local, err, want.Local)
			}
		}
	}

	if got := r.openFullNAT(p, lvs.TCP, 1).reply.to.Addr(); got != p.back.host(9) {
		t.Errorf("a new connection comes from %v, want %v", got, p.back.host(9))
	}

	r.wantsAtServer(t, "the old connection", old, old.request)
	r.wantsAtClient(t, "its reply", old, old.reply)

	r.openFullNAT(p, lvs.UDP, 1) // other services share the old address and the server
	r.openFullNAT(p, lvs.UDP, 2)
	r.openFullNAT(nat64Pool, lvs.TCP, 1)
	r.addService(p.front.service(lvs.TCP, masqPort), p.back.destination(serverPort, lvs.Masquerade, 1))
	r.receive(r.front, p.front.request(lvs.TCP, masqPort).frame(t))

	shared := p.back.host(localHost)
	want := map[lvs.LocalUse]int{
		{Service: s.ServiceKey, Addr: shared}: 1, {Service: s.ServiceKey, Addr: p.back.host(9)}: 1,
		{Service: other.ServiceKey, Addr: shared}: 2, {Service: nat64Pool.service(lvs.TCP).ServiceKey, Addr: shared}: 1,
	}

	got, err := r.table.CountLocal()
	must.NoError(t, err)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("counts (-want +got):\n%s", diff)
	}
}

// TestAdoptFullNAT: an adopted connection keeps its local address and port. One without them can't be continued.
func TestAdoptFullNAT(t *testing.T) {
	r := newFullNATScene(t)
	m := r.mirror()
	adopts := func(t *testing.T, what string, c lvs.SyncedConnection, want int) {
		t.Helper()
		if n, err := m.Adopt([]lvs.SyncedConnection{c}); n != want || err != nil {
			t.Fatalf("%s: adopted %d, %v; want %d", what, n, err, want)
		}
	}

	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		sent := m.changes(t, true)
		if len(sent) != 1 || sent[0].Local != f.reply.to || sent[0].Forwarding != lvs.FullNAT {
			t.Fatalf("sent %+v, want one FULLNAT connection from %v", sent, f.reply.to)
		}

		c := sent[0]
		rival, unbound, moved := c, c, c
		rival.Client = netip.AddrPortFrom(f.front.client, 1)
		unbound.Local = netip.AddrPort{}
		moved.Local = netip.AddrPortFrom(c.Local.Addr(), 50000)
		adopts(t, "the port of an open connection of ours", rival, 0)
		r.expireAll()
		adopts(t, "without a local address", unbound, 0)
		unbound.Local = netip.AddrPortFrom(f.back.host(9), c.Local.Port())
		adopts(t, "from the peer's own address", unbound, 0)
		adopts(t, "the port's earlier connection", rival, 1)
		adopts(t, "the connection", c, 1)
		adopts(t, "the same again", c, 1)
		r.wantsAtClient(t, "reply", f, f.reply)
		r.wantsAtServer(t, "request", f, f.request)
		r.expireAll()
		adopts(t, "the connection", c, 1)
		adopts(t, "the client's next connection", moved, 1)
		r.passes("reply to the old port", r.back, f.reply.frame(t))
		f.reply.to = moved.Local
		r.wantsAtClient(t, "reply to the new port", f, f.reply)
		r.expireAll()
		if wrong := r.auditEmpty(); wrong != nil {
			t.Error(wrong)
		}
	})
}
