package doctor

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	// sampleSize is how many entries of the connection table one look reads at most.
	sampleSize = 8192
	// handshakeTime is the age from which a handshake counts as stuck. A client repeats its SYN after that time.
	handshakeTime = time.Second
	// floodSize is the number of half-open connections of one service from which they may be a SYN flood.
	floodSize = 256
)

// A history is what earlier looks and probes have shown of a server.
type history struct {
	inService  bool
	probed     result
	failures   int       // consecutive probes that have failed like the last one
	failing    time.Time // when the first of them was sent
	rejectedAt time.Time // the last probe whose tunnel it has rejected
	everPassed bool      // so the server does not ignore this host on purpose
	// since is when the server joined the service, or recovered from failed probes. Earlier handshakes don't count.
	since       time.Time
	joined      time.Time // like since, but failing probes don't move it
	servedAt    time.Time // the last packet of a connection whose handshake has finished
	openedAt    time.Time // the start of the last sampled connection whose handshake has finished
	clientsFail bool      // several clients have failed since its probes began to fail
	inferred    inference // why its handshakes are stuck

	finding     *finding // what its samples have shown, until they show that it is over
	background  float64  // that of its last sample before the finding
	wholeAnswer uint32   // how many bytes its clients used to get, before it stood out
	standsOut   bool     // its samples differed from its siblings' at the last poll

	replies            uint64    // the counter of packets from the server
	quietFrom, quietTo time.Time // the latest period without such a packet

	readings []reading // see countConnections
}

// traffic is what the last look at the connection table has shown of a server. Clients are local
// (this host), near (on the server's network) or far.
type traffic struct {
	local, near, far clients
	clientAt         time.Time        // the last packet of a connection that is not client_check's
	checks           []netip.AddrPort // the clients of client_check's connections
	entries          int              // its connections, in any state
	persistent       netip.Addr       // the client of one of its persistence templates
}

type clients struct {
	halfOpen []handshake
	servedAt time.Time
}

// A handshake is a connection that has seen only SYNs.
type handshake struct {
	client      netip.Addr
	first, last time.Time // its earliest known SYN, and its latest
}

func (h handshake) repeated() bool { return h.last.Sub(h.first) > handshakeTime*3/4 }

// stuck returns the handshakes that are overdue, and newer than both the last finished one and since.
func (c *clients) stuck(now, since time.Time) []handshake {
	return slices.DeleteFunc(slices.Clone(c.halfOpen), func(h handshake) bool {
		return now.Sub(h.first) < handshakeTime || !h.last.After(c.servedAt) || h.last.Before(since)
	})
}

func (s *server) halfOpen() int { return len(s.near.halfOpen) + len(s.far.halfOpen) }

// flooded reports whether the server's service has so many half-open connections that they may be forged.
func (s *server) flooded() bool {
	sum := 0
	for _, sibling := range *s.siblings {
		sum += sibling.halfOpen()
	}
	return sum >= floodSize
}

// unanswered reports whether a handshake began while a NAT server sent nothing through the director.
func (s *server) unanswered(h handshake) bool {
	return h.first.After(s.quietFrom) && s.quietTo.Sub(h.first) > handshakeTime/2
}

// countReplies updates the period in which a server has sent nothing.
func (s *server) countReplies(now time.Time) {
	switch out := s.dest.Stats.OutPkts; {
	case s.quietTo.IsZero() && out > 0 && s.dest.Stats.Rate.OutBPS == 0:
		// The rate is updated every 2 s, and one SYN-ACK keeps it above zero for more than 8 s.
		s.replies = out
		s.quietFrom = now.Add(-8 * time.Second)
		s.quietTo = now.Add(-2 * time.Second)
	case out != s.replies:
		s.replies = out
		s.quietFrom = now
		s.quietTo = now
	default:
		s.quietTo = now
	}
}

func timeoutOf(state lvs.State, t lvs.Timeouts) time.Duration {
	usual := lvs.DefaultTCPTimeouts[int(state)%lvs.TCPStates]
	switch state {
	case lvs.StateEstablished:
		return cmp.Or(t.TCP, usual)
	case lvs.StateFinWait:
		return cmp.Or(t.TCPFin, usual)
	}

	return usual
}

// firstSYNs maps the client and the VIP of each half-open connection to the time of its earliest known SYN.
type firstSYNs map[[2]netip.AddrPort]time.Time

// look reads a sample of the connection table into the servers' traffic. It returns the value to pass next time.
func (f *Facts) look(source Source, now time.Time, before firstSYNs) (firstSYNs, error) {
	byPath := map[path]*server{}
	networks := map[netip.Addr]netip.Prefix{}
	for _, s := range f.servers {
		s.traffic = traffic{}
		if s.protocol == lvs.TCP && f.remote(s) {
			byPath[s.path] = s
			networks[s.to.Addr()] = f.Host.networkOf(s.to.Addr()).Prefix
		}
	}

	if len(byPath) == 0 {
		return nil, nil
	}

	seen := firstSYNs{}
	left := sampleSize
	err := source.Connections(func(c lvs.Connection) bool {
		left--

		s := f.serverOf(&c, byPath)
		if s != nil && c.Template {
			s.persistent = c.Client.Addr()
		}
		if s == nil || c.Template || s.isPeers(&c) {
			return left > 0
		}

		if f.Senders[c.Client.Addr()] {
			s.checks = append(s.checks, c.Client)
			return left > 0
		}

		s.entries++

		group := &s.far
		client := c.Client.Addr()
		if f.Host.Holds(client) {
			group = &s.local
		} else if networks[s.to.Addr()].Contains(client) {
			group = &s.near
		}

		last := now.Add(-max(timeoutOf(c.State, f.Timeouts)-c.Expires, 0))
		s.clientAt = later(s.clientAt, last)

		switch c.State {
		case lvs.StateSynRecv, lvs.StateSynAck:
			id := [2]netip.AddrPort{c.Client, c.Virtual}
			seen[id] = cmp.Or(before[id], last)
			if f.IPVS && last.Sub(seen[id]) < time.Second {
				last = seen[id] // ip_vs lists whole seconds, so this need not be another SYN
			}
			group.halfOpen = append(group.halfOpen, handshake{client, seen[id], last})
		case lvs.StateEstablished, lvs.StateFinWait, lvs.StateTimeWait, lvs.StateCloseWait, lvs.StateLastAck:
			group.servedAt = later(group.servedAt, last)
			if group != &s.local { // a local one may be a health check
				s.history.servedAt = later(s.history.servedAt, last)
			}
		}

		return left > 0
	})

	return seen, err
}

// serverOf returns the server of a connection, or nil. ip_vs does not list a connection's forwarding method.
func (f *Facts) serverOf(c *lvs.Connection, byPath map[path]*server) *server {
	methods := []lvs.Forwarding{c.Forwarding}
	if f.IPVS {
		methods = []lvs.Forwarding{lvs.Masquerade, lvs.DirectRoute, lvs.Tunnel}
	}

	for _, vip := range []netip.AddrPort{c.Virtual, netip.AddrPortFrom(c.Virtual.Addr(), 0)} {
		for _, method := range methods {
			if s := byPath[pathOf(c.Protocol, vip, c.Destination, method)]; s != nil {
				return s
			}
		}
	}

	return nil
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
