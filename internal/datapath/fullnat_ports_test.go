package datapath

import (
	"fmt"
	"net/netip"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestPortsBeside(t *testing.T) {
	for _, row := range []struct {
		name      string
		low, high int
		want      directorLocalPorts
	}{
		{"Linux's default", 32768, 60999, directorLocalPorts{Count: 36280, Low: 31744, High: 61000, Step: 1}},
		{"none above", 10000, 65535, directorLocalPorts{Count: 8976, Low: 8976, Step: 1}},
		{"none below", 1024, 60999, directorLocalPorts{Count: 4536, High: 61000, Step: 1}},
		{"all, from an even port", 1024, 65535, directorLocalPorts{Count: 32256, High: 1025, Step: 2}},
		{"nearly all, from an odd port", 1025, 65000, directorLocalPorts{Count: 32256, High: 1024, Step: 2}},
	} {
		got := portsBeside(row.low, row.high)
		if got != row.want {
			t.Errorf("%s: %+v, want %+v", row.name, got, row.want)
		}
	}
}

// limitPorts leaves FULLNAT n ports, half of them on each side of the ephemeral range, until a service changes.
func (r *rig) limitPorts(n uint16) {
	r.t.Helper()
	must.NoError(r.t, r.objects.PortRanges.Put(uint32(0), directorLocalPorts{Count: n, Low: n - n/2, High: 61000, Step: 1}))
}

// refusesPort checks that a new connection from a port of the client is dropped, and leaves no entry.
func (r *rig) refusesPort(p fullNATPool, port uint16, outcome string) {
	r.t.Helper()

	live := r.pool().Live
	r.counted(map[string]uint64{"drop " + outcome: 1}, func() {
		r.drops(outcome, r.front, p.front.request(lvs.TCP, p.port).snat(netip.AddrPortFrom(p.front.client, port)).frame(r.t))
	})
	if now := r.pool().Live; now != live {
		r.t.Errorf("%d entries are in use, want %d", now, live)
	}
}

func (r *rig) closeFullNAT(f fullNATFlow) {
	r.t.Helper()
	f.request.flags = "FA"
	f.reply.flags = "FA"
	r.receive(r.back, f.reply.frame(r.t))
	r.receive(r.front, f.request.frame(r.t))
}

// TestPortsRunOut: every pair of address and port is used once. Then new connections are dropped, until one has closed.
func TestPortsRunOut(t *testing.T) {
	r := newRig(t, 4096)
	p := fullNATPools[0]
	s := p.service(lvs.TCP)
	s.Local = s.Local.With(p.back.host(localHost + 1))
	r.addFullNAT(s, p.server())
	r.limitPorts(4)

	var flows []fullNATFlow
	got, want := map[string]bool{}, map[string]bool{}
	for i, port := range []uint16{1024, 1025, 61000, 61001} {
		for j, addr := range s.Local.Of(lvs.IPv4) {
			f := r.openFullNAT(p, lvs.TCP, uint16(clientPort+2*i+j))
			flows = append(flows, f)
			got[f.reply.to.String()] = true
			want[netip.AddrPortFrom(addr, port).String()] = true
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("local addresses and ports (-want +got):\n%s", diff)
	}

	r.refusesPort(p, 1, "no_port")
	r.closeFullNAT(flows[3])
	r.refusesPort(p, 1, "no_port") // its last packets may be under way
	r.turn(200)

	closed := flows[3].reply.to
	flows[3] = r.openFullNAT(p, lvs.TCP, 1)
	if flows[3].reply.to != closed {
		t.Errorf("the new connection has %v, want the closed one's %v", flows[3].reply.to, closed)
	}

	for _, f := range flows {
		r.wantsAtClient(t, "reply", f, f.reply)
	}

	if wrong := r.auditCounts(); wrong != nil {
		t.Error(wrong)
	}
}

// TestPortRests: while there are free ports, a closed connection keeps its own, which the server has in TIME_WAIT.
func TestPortRests(t *testing.T) {
	r := newFullNATScene(t)
	p := fullNATPools[0]
	r.limitPorts(4)

	closed := r.openFullNAT(p, lvs.TCP, clientPort)
	r.closeFullNAT(closed)
	r.turn(30_000)

	for i := range 8 { // a client that reuses its own port frees the local one
		f := r.openFullNAT(p, lvs.TCP, 1)
		if f.reply.to == closed.reply.to {
			t.Fatalf("connection %d has the port of one that closed 30 s ago", i)
		}
		r.closeFullNAT(f)
	}
}

// TestServerInTimeWait: a server that still knows the port answers the SYN with an ACK. The client's RST ends the
// server's old connection, so the repeated SYN must come from the same port.
func TestServerInTimeWait(t *testing.T) {
	r := newFullNATScene(t)
	p := fullNATPools[0]
	syn := p.front.request(lvs.TCP, p.port)
	r.receive(r.front, syn.frame(t))

	f := r.flowOf(p, syn)
	r.wantsAtClient(t, "challenge", f, f.reply)
	f.request.flags = "R"
	r.wantsAtServer(t, "reset", f, f.request)
	r.wantsAtServer(t, "second SYN", f, syn)
}

// TestOwnAddress: a service without local addresses uses the director's, and leaves the ephemeral ports to the host.
func TestOwnAddress(t *testing.T) {
	r := newRig(t, 4096)
	must.NoError(t, writeSettings(map[string]string{ephemeralPorts: "1024 60999"}))
	p := fullNATPools[0]
	s := p.service(lvs.TCP)
	s.Local = lvs.NewLocalAddresses(families[1].host(localHost))
	r.addFullNAT(s, p.server())
	r.refusesPort(p, clientPort, "no_source") // this table knows no routes
	r.table.network = new(nexthop.Resolver)
	defer r.table.network.Close()

	must.NoError(t, r.table.EditDestination(s.ServiceKey, p.server()))
	local := r.openFullNAT(p, lvs.TCP, clientPort).reply.to
	if local.Addr() != p.back.director() || local.Port() < 61000 {
		t.Errorf("the connection comes from %v, want %v and a port above 60999", local, p.back.director())
	}
}

// TestPortRivals: two CPUs that open connections at once never share a port, even through services whose turns are
// independent.
func TestPortRivals(t *testing.T) {
	const ports, rounds = 2, 500
	r := newRig(t, 1<<15)
	pools := []fullNATPool{fullNATPools[0], nat64Pool} // one server and one local address
	var frames [2][rounds][]byte
	for cpu, p := range pools {
		p.port = 0 // any
		s := p.service(lvs.UDP)
		s.Flags = lvs.Persistent
		s.Timeout = time.Second
		r.addFullNAT(s, p.back.destination(0, lvs.FullNAT, 1))

		for i := range rounds { // each round has a server port, and so two local ports, of its own
			frames[cpu][i] = p.front.request(lvs.UDP, uint16(1000+i)).frame(t)
		}
	}

	r.limitPorts(ports)
	var arrived, workers atomic.Int64
	r.onTwoCPUs(t, 0, func(w *worker) error {
		defer arrived.Store(4 * rounds) // on an error the other must not wait

		cpu := workers.Add(1) - 1
		for i, frame := range frames[cpu] {
			if cpu == 0 {
				atomic.AddUint32(&r.table.dests.at(1).PortTurn, 1) // so both try the same port first in every second round
			}

			for arrived.Add(1); arrived.Load() < int64(2*(i+1)); {
				runtime.Gosched()
			}

			if verdict, _, err := w.inject(w.front, frame); err != nil || verdict != xdpRedirect {
				return fmt.Errorf("round %d: verdict %d, %w", i, verdict, err)
			}
		}

		return nil
	}, func() error { return nil })

	all, err := r.table.Connections()
	must.NoError(t, err)

	tuples := map[[2]netip.AddrPort]bool{}
	for _, c := range all {
		if !c.Template {
			tuples[[2]netip.AddrPort{c.Local, c.Destination}] = true
		}
	}

	if len(tuples) != 2*rounds {
		t.Errorf("%d different tuples, want %d; outcomes %v", len(tuples), 2*rounds, r.outcomes())
	}
}
