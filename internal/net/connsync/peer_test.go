package connsync

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A fakeNetwork connects fake transports. It can lose, duplicate and delay datagrams.
type fakeNetwork struct {
	mu      sync.Mutex // protects what follows
	random  *rand.Rand
	at      map[netip.AddrPort]*fakeTransport
	lose    float64 // share of datagrams to drop
	double  float64
	late    time.Duration // maximum delay
	all     [][]byte      // the first datagrams sent
	between func(from, to netip.AddrPort) bool
}

type fakeTransport struct {
	network *fakeNetwork
	own     netip.AddrPort
	arrived chan inbound
	closed  chan struct{}
	once    sync.Once
}

func (n *fakeNetwork) connect(number int) *fakeTransport {
	own := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(number)}), PeerPort)
	c := &fakeTransport{network: n, own: own, arrived: make(chan inbound, 4096), closed: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.at[own] = c
	return c
}

func (n *fakeNetwork) set(lose, double float64, late time.Duration, between func(from, to netip.AddrPort) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.lose = lose
	n.double = double
	n.late = late
	n.between = between
}

func (n *fakeNetwork) recorded() [][]byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all[:len(n.all):len(n.all)]
}

func (c *fakeTransport) Send(b []byte) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()

	for to := range c.network.at {
		if to != c.own {
			c.network.carry(c.own, to, b)
		}
	}

	return nil
}

func (c *fakeTransport) SendTo(b []byte, to netip.AddrPort) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()

	c.network.carry(c.own, to, b)
	return nil
}

func (n *fakeNetwork) carry(from, to netip.AddrPort, b []byte) {
	if len(n.all) < 10000 {
		n.all = append(n.all, b)
	}
	if n.between != nil && !n.between(from, to) {
		return
	}

	for range 2 {
		if n.random.Float64() >= n.lose {
			time.AfterFunc(time.Duration(n.random.Float64()*float64(n.late)), func() { n.deliver(from, to, b) })
		}
		if n.random.Float64() >= n.double {
			return
		}
	}
}

// deliver queues a datagram for a host, or drops it if that host's buffer is full.
func (n *fakeNetwork) deliver(from, to netip.AddrPort, b []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if c := n.at[to]; c != nil {
		select {
		case c.arrived <- inbound{from, b}:
		default:
		}
	}
}

func (c *fakeTransport) Receive(b []byte) (int, netip.AddrPort, error) {
	select {
	case d := <-c.arrived:
		return copy(b, d.b), d.from, nil
	case <-c.closed:
		return 0, netip.AddrPort{}, net.ErrClosed
	case <-time.After(time.Second):
		return 0, netip.AddrPort{}, os.ErrDeadlineExceeded
	}
}

func (c *fakeTransport) Pending() bool   { return len(c.arrived) > 0 }
func (c *fakeTransport) Check() error    { return nil }
func (c *fakeTransport) MaxPayload() int { return 1472 }
func (c *fakeTransport) Close() error {
	c.once.Do(func() { close(c.closed) })
	return nil
}

// A site is a set of directors on a fakeNetwork.
type site struct {
	t         *testing.T
	network   *fakeNetwork
	tables    []*fakeTable
	peers     []*Peer
	stops     []func()
	operators map[int]*fakeOperator // only for hosts whose version shares overrides
	keyFiles  map[int]string
}

func newSite(t *testing.T, tables ...*fakeTable) *site {
	s := &site{t: t, network: &fakeNetwork{random: rand.New(rand.NewPCG(1, 2)), at: map[netip.AddrPort]*fakeTransport{}}, tables: tables}
	s.peers = make([]*Peer, len(tables))
	s.stops = make([]func(), len(tables))

	for i := range tables {
		s.start(i)
	}

	t.Cleanup(func() {
		for _, stop := range s.stops {
			stop()
		}
	})

	return s
}

func (s *site) start(i int) {
	options := PeerOptions{Table: s.tables[i], Log: logTo(s.t).With("host", i), Interface: "sync", Key: []byte("a key that both have")}
	options.KeyFile = s.keyFiles[i]

	operator := s.operators[i]
	if operator != nil {
		options.Overrides = operator.words
		options.OnOverrides = operator.receive
	}

	p, err := NewPeer(options)
	must.NoError(s.t, err)
	if operator != nil {
		operator.latest = p.OverridesChanged
	}

	p.open = func() (transport, error) { return s.network.connect(i + 1), nil }
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := p.Run(ctx); err != nil {
			s.t.Error(err)
		}
	}()

	s.peers[i] = p
	s.stops[i] = func() {
		cancel()
		<-ended
	}
}

// synced reports whether all hosts have the same connections, and report that they are synced.
func (s *site) synced() bool {
	for i, p := range s.peers {
		status := p.Status()
		if !status.Synced || len(status.Peers) != len(s.peers)-1 {
			return false
		}

		for _, o := range status.Peers {
			if !o.Synced || !o.HasOurs || o.Behind != (Lag{}) || o.Lag != (Lag{}) {
				return false
			}
		}

		if !same(s.tables[0], s.tables[i]) {
			return false
		}
	}

	return true
}

// waitSynced returns how long the hosts took to sync. It fails the test after limit.
func (s *site) waitSynced(limit time.Duration, what string) time.Duration {
	s.t.Helper()

	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		if s.synced() {
			return time.Since(began)
		}

		if time.Since(began) > limit {
			text := ""
			for i, p := range s.peers {
				text += fmt.Sprintf("host %d has %d connections: %+v\n", i, len(s.tables[i].all()), p.Status())
			}
			s.t.Fatalf("%s: not in step after %v\n%s", what, limit, text)
		}
	}
}

// TestPeersOnBadNetwork syncs three changing tables over a network that loses, duplicates and reorders datagrams.
func TestPeersOnBadNetwork(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		tables := []*fakeTable{newFakeTable(), newFakeTable(), newFakeTable()}
		for n := range 30000 {
			tables[n%2].set(numbered(n))
		}

		s := newSite(t, tables...)
		s.network.set(0.1, 0.1, 20*time.Millisecond, nil)
		s.waitSynced(10*time.Second, "at the beginning")

		for n := range 2000 {
			tables[n%3].set(numbered(100000 + n))
			// The host that created a connection keeps changing it, often between two scans.
			tables[n%3].set(change(numbered(100000+n-n%30+n%3), func(c *lvs.SyncedConnection) { c.State = lvs.State(n % 11) }))
			time.Sleep(5 * time.Millisecond)
		}

		s.network.set(0, 0, time.Millisecond, nil)
		s.waitSynced(3*time.Second, "after a bad network")

		counts := s.peers[0].Status().Counts
		if counts.Nacks == 0 || counts.Resent == 0 || counts.Refused["replayed"] == 0 {
			t.Errorf("nothing was lost or doubled: %+v", counts)
		}
	})
}

// TestPeersApart: changes made during a partition arrive once it heals, and a restarted peer gets the full table.
func TestPeersApart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		tables := []*fakeTable{newFakeTable(), newFakeTable()}
		for n := range 20000 {
			tables[0].set(numbered(n))
		}

		s := newSite(t, tables...)
		s.network.set(0, 0, time.Millisecond, nil)
		t.Logf("20,000 connections took %v", s.waitSynced(5*time.Second, "at the beginning"))

		for _, cut := range []time.Duration{time.Second, 10 * time.Second} {
			s.network.set(0, 0, time.Millisecond, func(_, _ netip.AddrPort) bool { return false })
			changed := change(numbered(1), func(c *lvs.SyncedConnection) { c.State = lvs.State(cut / time.Second) })
			tables[0].set(changed)

			for n := range 1000 {
				tables[n%2].set(numbered(200000 + n + int(cut/time.Millisecond)))
				time.Sleep(cut / 1000)
			}

			s.network.set(0, 0, time.Millisecond, nil)
			s.waitSynced(5*time.Second, fmt.Sprintf("after %v without the network", cut))
			changed.Timeout = 0
			if got := tables[1].all()[keyOf(changed)]; got != changed {
				t.Errorf("after %v without the network: %+v, want %+v", cut, got, changed)
			}
		}

		// Cut one direction only, so that one host can't acknowledge the other.
		s.network.set(0, 0, time.Millisecond, func(from, _ netip.AddrPort) bool { return from.Addr().As4()[3] == 1 })
		tables[0].set(numbered(300001))
		time.Sleep(time.Second)

		others := s.peers[0].Status().Peers
		if len(others) != 1 || others[0].Lag.Datagrams != 1 || others[0].Lag.Time < time.Second/2 {
			t.Errorf("nobody has said that it has the last change, and the status is %+v", others)
		}

		time.Sleep(4 * time.Second)
		tables[0].set(numbered(300000))
		s.network.set(0, 0, time.Millisecond, nil)
		s.waitSynced(5*time.Second, "after one way alone")

		// The peer has taken over, so its entries must win when this host comes back.
		s.stops[0]()
		time.Sleep(3 * time.Second)
		taken := change(numbered(2), func(c *lvs.SyncedConnection) { c.State = lvs.StateLastAck })
		tables[1].set(taken)
		s.start(0)
		s.waitSynced(5*time.Second, "after a takeover")
		if got := tables[0].all()[keyOf(taken)]; got.State != taken.State {
			t.Errorf("after a takeover: %+v, want %+v", got, taken)
		}

		s.stops[1]()
		tables[1] = newFakeTable()
		tables[0].set(numbered(300001))
		s.start(1)
		if s.peers[1].Status().Synced {
			t.Error("one that has just started is in step")
		}

		s.waitSynced(5*time.Second, "after a new start")
		tables[0].fail(fmt.Errorf("no table"))
		time.Sleep(time.Second)
		tables[0].fail(nil)
		tables[0].set(numbered(300002))
		s.waitSynced(5*time.Second, "after a table that failed")
	})
}

// TestAlone: a director without peers counts as synced after a second.
func TestAlone(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, newFakeTable())
		time.Sleep(discoveryTimeout / 2)
		early := s.peers[0].Status().Synced
		time.Sleep(discoveryTimeout)
		if late := s.peers[0].Status().Synced; early || !late {
			t.Errorf("in step: %v, then %v", early, late)
		}
	})
}

// TestServerComesLater: connections wait for their real server, even after the peer that sent them has gone.
func TestServerComesLater(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		tables := []*fakeTable{newFakeTable(), newFakeTable()}
		c := numbered(1)
		tables[0].set(c)
		tables[1].refuses[c.Destination.Addr()] = true

		s := newSite(t, tables...)
		time.Sleep(time.Second)
		s.stops[0]()
		time.Sleep(2 * peerTimeout)
		tables[1].serverComes(c.Destination.Addr())

		before := len(tables[1].all())
		time.Sleep(2 * adoptInterval)
		if after := len(tables[1].all()); before != 0 || after != 1 {
			t.Errorf("%d connections before their server came, %d after it", before, after)
		}
	})
}

// TestRecordings replays a site's datagrams, to the same site and to one started later.
func TestRecordings(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		tables := []*fakeTable{newFakeTable(), newFakeTable()}
		tables[0].set(numbered(1))
		s := newSite(t, tables...)
		s.waitSynced(time.Second, "at the beginning")

		recording := s.network.recorded()
		s.stops[1]()
		time.Sleep(2 * peerTimeout)

		attacker := s.network.connect(66)
		for _, b := range recording {
			must.NoError(t, attacker.Send(b))
			time.Sleep(time.Millisecond)
		}

		time.Sleep(helloInterval)
		if others := s.peers[0].Status().Peers; len(others) > 0 {
			t.Errorf("a recording passes for %+v", others)
		}

		s.stops[0]()
		tables[0].set(change(numbered(1), func(c *lvs.SyncedConnection) { c.State = lvs.StateClose }))
		tables[1] = newFakeTable()
		s.start(0)
		s.start(1)
		synctest.Wait()

		before := tables[0].all()

		for range 3 {
			for _, b := range recording {
				must.NoError(t, attacker.Send(b))
				forged := append([]byte(nil), b...)
				forged[frameHeaderSize] ^= 1
				must.NoError(t, attacker.Send(forged))
				time.Sleep(time.Millisecond)
			}
		}

		s.waitSynced(5*time.Second, "under attack")
		if diff := cmp.Diff(before, tables[0].all(), compareAddrs); diff != "" {
			t.Errorf("the attacker has changed the table (-want +got):\n%s", diff)
		}

		time.Sleep(time.Second)
		refused := s.peers[0].Status().Counts.Refused
		if refused["forged"] < uint64(3*len(recording)) || refused["stranger"] == 0 || refused["replayed"] == 0 {
			t.Errorf("refused %v of %d recorded datagrams, sent 3 times", refused, len(recording))
		}
	})
}
