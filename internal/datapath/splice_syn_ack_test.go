package datapath

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// overdueAfter lets time pass until the timer has seen every row, and returns how many packets it lists meanwhile.
func (c *talk) overdueAfter(milliseconds uint32) int {
	c.t.Helper()

	added := func() int {
		var o directorOverdue
		must.NoError(c.t, c.objects.OverdueSyns.Lookup(uint32(0), &o))
		return int(o.Added)
	}

	before := added()
	c.turn(milliseconds - 7*20)

	for range 7 {
		c.turn(20)
	}

	return added() - before
}

// borrows lends one packet, as the director's process does on an idle host, and returns the next n for the clients.
func (c *talk) borrows(t *testing.T, n int) (frames [][]byte) {
	t.Helper()

	wire := listen(t, frontName+"_peer")
	must.NoError(t, lend(c.borrowed.programsAtTC(t).LeaveByInterface))

	must.Eventually(t, "the repeats arrive", func() bool {
		frame := make([]byte, 2048)
		size, err := unix.Read(wire, frame)
		if !errors.Is(err, unix.EAGAIN) {
			must.NoError(t, err)
			if frame[0]&1 == 0 {
				frames = append(frames, frame[:size])
			}
		}

		return len(frames) == n
	})

	return frames
}

// TestSynAckRepeated: a silent client gets the same SYN-ACK after 1, 3 and 7 s, and a reset after 15 s.
func TestSynAckRepeated(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		attachAtIngress(t, c.borrowed.programsAtTC(t).SendSegment, "lo")
		c.greet(fullSYN)

		want := c.greet(fullSYN) // it has one row
		for _, wait := range []uint32{1000, 2000, 4000, 8000} {
			if early, due := c.overdueAfter(wait-200), c.overdueAfter(400); early != 0 || due != 1 {
				t.Fatalf("%d packets are due before %d ms and %d after, want 0 and 1", early, wait, due)
			}
			if wait == 8000 {
				want = tcpSegment{flags: "RA", seq: c.cookie + 1, ack: clientISN + 1}
			}

			c.clientGets("the repeat", c.borrows(t, 1)[0], want)
		}

		if due := c.overdueAfter(20_000); due != 0 {
			t.Errorf("%d packets are due after the reset", due)
		}
	})
}

// TestSynAckForgotten: an entry or the client's RST ends the repeats, and an ACK that gets no entry does not. One lent
// packet serves all clients.
func TestSynAckForgotten(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		attachAtIngress(t, c.borrowed.programsAtTC(t).SendSegment, "lo")
		next := func() { c.request = c.request.snat(withPort(c.request.from, c.request.from.Port()+1)) }
		refuse := func() { c.receive(c.front, tcpSegment{flags: "R", seq: clientISN + 1}.in(t, c.request)) }
		c.open()
		next()
		c.greet(fullSYN)
		refuse()

		share := &c.table.control.at(0).Tune[directorTuneTUNE_HALF_OPEN_MAX]
		*share = 0
		first := c.request

		for range 3 {
			next()
			c.greet(fullSYN)
			c.noneGets("an ACK without room", c.fromClient(c.thirdACK()))
		}

		*share = 50
		if due := c.overdueAfter(1200); due != 3 {
			t.Fatalf("%d packets are due, want 3", due)
		}

		refuse() // too late for the list
		c.borrows(t, 2)
		c.request = first

		for range 2 {
			next()
			refuse()
		}
	})
}

// TestSynAckWithoutRoom: with the table full, the cookie alone opens a connection.
func TestSynAckWithoutRoom(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		rows, err := mapArray[directorKeptSynAck](c.objects.SynAcks)
		must.NoError(t, err)
		defer rows.close() //nolint:errcheck // it is written

		for i := range uint32(synAckRows) {
			rows.at(i).Tag = 1
		}

		c.counted(map[string]uint64{"answer syn_cookie": 1, "answer cookie_alone": 1}, func() { c.greet(fullSYN) })
		c.open()
		c.exchange()
	})
}

// TestSynAcksJoinTheirGroup: an upgrade gives the new map its full size only if the older version's
// splices have theirs.
func TestSynAcksJoinTheirGroup(t *testing.T) {
	for connections, want := range map[uint32]uint32{spliceConnections: synAckRows, 4096: 1} {
		t.Run(fmt.Sprint(connections), func(t *testing.T) {
			o := newRig(t, connections).objects
			spec := &ebpf.CollectionSpec{Maps: map[string]*ebpf.MapSpec{directorMapSynAcks: {MaxEntries: 1}}}
			running := map[string]*ebpf.Map{directorMapConns: o.Conns, directorMapSplices: o.Splices}
			mapGroup(0).enlarge(running, spec, []MapChange{{Name: directorMapSynAcks, Action: mapCreated}})
			if got := spec.Maps[directorMapSynAcks].MaxEntries; got != want {
				t.Errorf("%d rows, want %d", got, want)
			}
		})
	}
}

// TestSlowSynProxyLostACKs: Linux clients that wait for a greeting all get it, although a fifth of
// the first ACKs are lost.
func TestSlowSynProxyLostACKs(t *testing.T) {
	tier.Slow(t)

	const clients, lost = 100, 20
	var numbers []string
	for _, n := range rand.New(rand.NewPCG(newSeed(), 0)).Perm(clients)[:lost] {
		numbers = append(numbers, fmt.Sprint(n))
	}

	eachHook(t, func(t *testing.T, s *site) {
		s.client(func() {
			shell(t, "nft 'table inet test { chain out { type filter hook output priority 0; "+
				"tcp flags == ack numgen inc mod 100000 { "+strings.Join(numbers, ", ")+" } drop; }; }'")
		})

		all := map[string]func() error{}
		for _, p := range splicePools {
			vip := s.addPool(p, lvs.SynProxy)
			s.serve(t, vip.Port(), func(c net.Conn) { _, _ = io.WriteString(c, greeting) })

			for i := range clients / len(splicePools) {
				all[fmt.Sprint(p.name, ", client ", i)] = func() error {
					c, err := s.dial(vip, waitTimeout)
					if err != nil {
						return err
					}
					defer c.Close()

					_, err = io.ReadFull(c, make([]byte, len(greeting)))
					return err
				}
			}
		}

		s.together(t, all)
		if got := s.outcomes()["answer syn_ack_again"]; got == 0 {
			t.Error("no SYN-ACK was repeated, so nothing is tested")
		}
	})
}
