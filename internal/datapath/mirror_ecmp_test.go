package datapath

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// report returns a peer's report on the connection of client 1, whose last packet was age seconds ago.
func (p *persistScene) report(server int, state lvs.State, age time.Duration) lvs.SyncedConnection {
	return lvs.SyncedConnection{
		Protocol: lvs.TCP, Client: p.flowOf(1).from, Virtual: p.service.Addr, Destination: p.server(server).Addr, Forwarding: lvs.DirectRoute,
		NoOutput: true, State: state, Inactive: state != lvs.StateEstablished && state != lvs.StateSynRecv,
		Timeout: lvs.DefaultTCPTimeouts[state] - age*time.Second,
	}
}

func copyOf(c lvs.SyncedConnection) lvs.SyncedConnection {
	c.Copy = true
	return c
}

func (m *Mirror) adopts(t *testing.T, c lvs.SyncedConnection) bool {
	t.Helper()
	n, err := m.Adopt([]lvs.SyncedConnection{c})
	must.NoError(t, err)
	return n == 1
}

// TestECMPNewestWins: reports of several directors on one connection arrive in any order.
func TestECMPNewestWins(t *testing.T) {
	p := newECMPScene(t, families[0], "wlc", 0)
	m := p.mirror()
	open, closed := lvs.StateEstablished, lvs.StateClose
	for _, c := range []struct {
		name        string
		first, then lvs.SyncedConnection
		own, wins   bool // own: a packet passes here between the two
	}{
		{name: "the owner refreshes", first: p.report(0, open, 200), then: p.report(0, open, 0), wins: true},
		{name: "the owner closes", first: p.report(0, open, 0), then: p.report(0, closed, 1), wins: true},
		{name: "a former owner returns", first: p.report(0, open, 0), then: p.report(0, open, 890)},
		{name: "a former owner had another server", first: p.report(0, open, 0), then: p.report(1, open, 60)},
		{name: "a bystander repeats the close before", first: p.report(0, open, 0), then: copyOf(p.report(0, closed, 0))},
		{name: "the same at the owner", own: true, first: p.report(0, open, 0), then: copyOf(p.report(0, closed, 0))},
		{name: "a bystander knows more", first: p.report(0, open, 600), then: copyOf(p.report(0, open, 10)), wins: true},
		{name: "it has moved away", own: true, first: p.report(0, open, 0), then: p.report(0, lvs.StateFinWait, 0), wins: true},
		{name: "the port's last connection closes", first: p.report(0, open, 0), then: p.report(1, closed, 0)},
		{name: "the port's next connection closes", first: p.report(0, open, 60), then: p.report(1, closed, 0), wins: true},
		{name: "a late handshake", first: p.report(0, open, 0), then: p.report(0, lvs.StateSynRecv, 50)},
	} {
		p.expireAll()
		m.adopts(t, c.first)
		if c.own {
			p.routeOf(p.flowOf(1).frame(frontMAC, flagACK))
		}
		if got := m.adopts(t, c.then); got != c.wins {
			t.Errorf("%s: adopted is %v, want %v", c.name, got, c.wins)
		}
		if wrong := p.auditCounts(); wrong != nil {
			t.Errorf("%s: %v", c.name, wrong)
		}
	}
}

// TestECMPTemplatesConverge: of two templates that were made at once, all directors keep the same.
func TestECMPTemplatesConverge(t *testing.T) {
	p := newECMPScene(t, families[0], "mh", lvs.Persistent)
	m := p.mirror()

	template := func(server int) lvs.SyncedConnection {
		c := p.report(server, 0, 0)
		c.Template = true
		c.Inactive = false
		c.Client = netip.AddrPortFrom(c.Client.Addr(), 0)
		c.Timeout = time.Minute
		return c
	}

	replaces := func(first, then lvs.SyncedConnection, pause uint32) bool {
		p.expireAll()
		m.adopts(t, first)
		p.turn(pause)
		return m.adopts(t, then)
	}

	if a, b := replaces(template(0), template(1), 0), replaces(template(1), template(0), 0); a == b {
		t.Errorf("at once: each replaces the other: %v", a)
	}

	for server := range 2 {
		if !replaces(template(server), template(1-server), 5000) || replaces(template(server), copyOf(template(1-server)), 5000) {
			t.Errorf("later: server %d must give way to a new choice, and not to a copy", server)
		}
	}
}

// TestECMPChanges: what a director tells about a connection that has moved to it.
func TestECMPChanges(t *testing.T) {
	p := newECMPScene(t, families[0], "wlc", 0)
	m := p.mirror()
	step := func(what string, seconds uint32, flags byte, all bool, want int) []lvs.SyncedConnection {
		t.Helper()

		p.turn(seconds * 1000)
		if flags != 0 {
			p.routeOf(p.flowOf(1).frame(frontMAC, flags))
		}

		reported := m.changes(t, all)
		if len(reported) != want {
			t.Fatalf("%s: told of %v, want %d", what, reported, want)
		}

		return reported
	}

	m.adopts(t, p.report(0, lvs.StateEstablished, 0))
	step("adopted", 0, 0, false, 0)
	step("it moves here", 1, flagACK, false, 0)
	step("a packet before the peers would forget it", 300, flagACK, false, 1)
	step("its last packet", 100, flagACK, false, 0)
	step("idle", 400, 0, false, 1)
	step("still idle", 400, 0, false, 0)
	m.adopts(t, p.report(0, lvs.StateClose, 0))
	if !step("closed elsewhere", 0, 0, true, 1)[0].Copy {
		t.Error("an adopted connection is not sent as a copy")
	}

	p.expireAll()
	step("a SYN", 0, flagSYN, false, 0)
	if stuck := step("its ACK has gone elsewhere", 1, 0, false, 1)[0]; stuck.Timeout != stuckLifetime {
		t.Errorf("the peers keep a handshake for %v", stuck.Timeout)
	}

	p.routes(flagSYN)
	step("a flood", 1, 0, false, stuckPerScan)
}

// TestECMPStranded: while a peer has a server that this director lacks, mh must not send its
// connections to another one.
func TestECMPStranded(t *testing.T) {
	p := newECMPScene(t, families[0], "mh", 0)
	m := p.mirror()
	ack := p.flowOf(1).frame(frontMAC, flagACK)
	if m.adopts(t, p.report(3, lvs.StateEstablished, 0)) || m.Stranded() != 1 {
		t.Fatalf("%d connections are stranded, want 1", m.Stranded())
	}

	p.drops("without the server", p.front, ack)
	must.NoError(t, p.table.AddDestination(p.service.ServiceKey, p.routed(3, 0)))
	m.servers = serverIndex{}

	_, err := m.Adopt(nil)
	must.NoError(t, err)
	if p.routeOf(ack) == 0 || p.serverOfClient(p.flowOf(1).from) != p.server(3).Addr || m.Stranded() != 0 {
		t.Errorf("with the server: %d stranded, and the client reaches %v",
			m.Stranded(), p.serverOfClient(p.flowOf(1).from))
	}

	must.NoError(t, p.table.DeleteDestination(p.service.ServiceKey, p.server(3).Addr))
	if reported := m.changes(t, true); reported != nil {
		t.Errorf("told of a deleted server's connections: %v", reported)
	}
}
