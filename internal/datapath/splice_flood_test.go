package datapath

import (
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowSynFlood: under a flood of ten times the table's size, 99 % of the real clients connect at their first try,
// and the flood takes no entry. Without the SYN proxy, they don't.
func TestSlowSynFlood(t *testing.T) {
	tier.Slow(t)

	const clients, flood = 200, 10 * spliceConnections
	eachHook(t, func(t *testing.T, s *site) {
		vip := s.addPool(splicePools[0], lvs.SynProxy)
		served := s.flood(t, vip, flood, clients, waitTimeout)
		entries, err := s.table.Connections()
		must.NoError(t, err)
		answered := s.outcomes()["answer syn_cookie"]
		t.Logf("with the SYN proxy: %d of %d at their first try; %d SYNs answered, %d entries",
			served, clients, answered, len(entries))
		if served < clients*99/100 || len(entries) > clients || answered < flood {
			t.Error("want 99 %, an answer to each SYN, and no entry for the flood")
		}

		// A client that is shut out would try again after a second.
		served = s.flood(t, s.addPool(splicePools[0], 0), flood, clients, 500*time.Millisecond)
		t.Logf("without: %d of %d; %d SYNs dropped", served, clients, s.outcomes()["drop half_open"])
		if served >= clients*99/100 || s.outcomes()["drop half_open"] == 0 {
			t.Error("the flood shuts no client out, so it tests nothing")
		}
	})
}

// flood sends that many SYNs from addresses that don't answer. Then it sends as many again, with the real clients
// among them. It returns how many of those got the server's greeting without sending their SYN twice.
func (s *site) flood(t *testing.T, vip netip.AddrPort, syns, clients int, timeout time.Duration) int {
	t.Helper()

	s.serve(t, vip.Port(), func(c net.Conn) { _, _ = io.WriteString(c, greeting) })
	var wire int
	s.client(func() { wire = listen(t, frontName+"_peer") })

	sent := 0
	send := func(n int) {
		for range n {
			from := netip.AddrPortFrom(netip.AddrFrom4([4]byte{203, 0, 113, byte(20 + sent%200)}), uint16(2000+sent/200))
			frame := fullSYN.in(t, families[0].request(lvs.TCP, vip.Port()).snat(from))
			must.Eventually(t, "the link takes a SYN", func() bool { return unix.Send(wire, frame, 0) == nil })
			sent++
		}
	}

	send(syns)
	var served atomic.Int32
	var running sync.WaitGroup
	for range clients {
		send(syns / clients)
		running.Go(func() {
			c, err := s.dial(vip, timeout)
			if err != nil {
				return
			}
			defer c.Close()

			info, err := tcpInfo(c)
			if got, _ := io.ReadAll(c); err == nil && info.Total_retrans == 0 && string(got) == greeting {
				served.Add(1)
			}
		})
	}

	running.Wait()
	return int(served.Load())
}
