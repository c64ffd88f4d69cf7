package demo

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab/capture"
)

// closeTimeout is how long the servers may take to close their connections. After it, the checks
// report what is missing.
const closeTimeout = 10 * time.Second

// awaitClose waits until the servers have closed the connections that they answered on. curl exits without waiting for
// that, and the director counts the client's last ACK even if the recording has ended.
func (s *stage) awaitClose(ctx context.Context, recording *capture.Recording, shares []Share) error {
	answers := 0
	vip := service(s.lab.Topology, s.family)

	for _, share := range shares {
		answers += share.Answers
	}

	for begin := time.Now(); closedBy(vip, recording.Packets()) < answers && time.Since(begin) < closeTimeout; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(5 * time.Millisecond):
		}
	}

	return nil
}

// closedBy returns the number of connections on which vip has sent a FIN or a reset.
func closedBy(vip netip.AddrPort, packets []capture.Packet) int {
	clients := map[netip.AddrPort]bool{}
	for _, p := range packets {
		if p.Source == vip && strings.ContainsAny(p.Flags, "FR") {
			clients[p.Destination] = true
		}
	}

	return len(clients)
}
