package firewall

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A truth says whether a condition holds.
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(holds bool) truth {
	if holds {
		return yes
	}
	return no
}

// A packet is the first packet of any connection to a service, as one chain sees it. Its source is left open.
type packet struct {
	service lvs.ServiceKey
	in      string // "": an interface that no rule names
	at      *chain // the base chain
	state
}

// A state holds what rules can change about a packet.
type state struct {
	mark        uint32
	unknownMark uint32 // the bits that may have any value; they are 0 in mark
	untracked   bool
}

// sinceConntrack returns whether conntrack has seen the packet before the chain.
func (p *packet) sinceConntrack() truth {
	switch {
	case p.at.hook == prerouting && p.at.order() == conntrackPriority:
		return maybe
	case p.at.hook == prerouting:
		return truthOf(p.at.order() > conntrackPriority)
	}

	return truthOf(p.at.hook > prerouting)
}

// holds evaluates a condition that does not depend on the source address.
func (p *packet) holds(c *condition) truth {
	if c.not {
		return yes - p.has(c)
	}
	return p.has(c)
}

func (p *packet) has(c *condition) truth {
	switch c.field {
	case constant, returnPath:
		return yes

	case destination:
		return truthOf(slices.ContainsFunc(c.prefixes, func(q netip.Prefix) bool {
			return q.Contains(p.service.Addr.Addr())
		}))

	case inInterface:
		if p.at.hook != ingress {
			return truthOf(c.hasName(p.in))
		}

	case sourcePort:
		return c.hasPort(0)

	case port:
		return c.hasPort(p.service.Addr.Port())

	case protocol:
		return c.hasNumber(uint32(p.service.Protocol), 0)

	case family:
		return c.hasNumber(uint32(p.service.Family), 0)

	case mark:
		return c.hasNumber(p.mark, p.unknownMark)

	case ctState:
		switch since := p.sinceConntrack(); {
		case p.untracked:
			return c.hasNumber(stateUntracked, 0)
		case since == yes:
			return c.hasNumber(stateNew, 0)
		case since == no:
			return c.hasNumber(stateInvalid, 0)
		}

		return c.hasNumber(0, stateNew|stateInvalid)

	case ctStatus:
		return c.hasNumber(0, 0x180) // the bits that say that NAT has looked at it

	case tcpFlags:
		return c.hasNumber(0x02, 0xc0) // SYN, with or without ECN's two bits

	case fragment:
		return c.hasNumber(0, 0x4000) // with or without "don't fragment"
	}

	return maybe
}

// hasPort evaluates the condition for a port, or for any port if it is 0.
func (c *condition) hasPort(n uint16) truth {
	switch {
	case n != 0:
		return c.hasNumber(uint32(n), 0)
	case c.mask != allBits:
		return c.hasNumber(0, 0xffff)
	}

	found := no
	for _, s := range c.spans {
		if s.first <= 1 && s.last >= 65535 {
			return yes
		}
		if s.last > 0 {
			found = maybe
		}
	}

	return found
}

// hasNumber evaluates the condition for a number whose open bits may have any value.
func (c *condition) hasNumber(n, open uint32) truth {
	open &= c.mask
	least := n & c.mask
	most := least | open
	found := no
	for _, s := range c.spans {
		switch {
		case s.first <= least && most <= s.last:
			return yes
		case s.first == s.last && s.first&^open != least:
		case s.first <= most && least <= s.last:
			found = maybe
		}
	}

	return found
}

// after returns the state once the rule has matched.
func (p *packet) after(r *rule) state {
	s := p.state
	switch m := r.mark; {
	case m != nil && m.problem != "":
		s.mark = 0
		s.unknownMark = allBits
	case m != nil:
		s.unknownMark &^= m.mask
		s.mark = (s.mark&^m.mask ^ m.value) &^ s.unknownMark
	}

	s.untracked = s.untracked || r.notrack && p.sinceConntrack() != yes
	return s
}

// doubt returns why a condition may or may not hold.
func (c *condition) doubt(p *packet) string {
	switch c.field {
	case unknownField:
		return c.problem
	case sourcePort:
		return "it matches the client's port"
	case port:
		return "it matches only some ports of a service for all ports"
	case mark:
		return "it matches a mark that Drover can't work out"
	case ctState:
		return "its chain has the same priority as conntrack"
	case inInterface:
		return ingressDoubt
	}

	return "it matches what differs between a client's packets"
}

const ingressDoubt = "it applies to some devices, before the packet reaches IP"
