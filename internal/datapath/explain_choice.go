package datapath

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/lvs"
)

// explainService looks up the packet's service in the same order as the data path, and records why each
// server was or was not chosen.
func (t *Table) explainService(e *Explanation, q Query) error {
	s, err := t.serviceOf(q, e.Mark)
	if err != nil || s == nil {
		return err
	}

	e.Service = s
	unscheduled := e.Created == nil && !e.Chosen.IsValid() && e.Outcome.Name != "unreachable"
	if e.Existing != nil || unscheduled {
		return nil
	}

	if e.Persistent, err = t.hasTemplate(s, q, e.Chosen); err != nil {
		return err
	}

	_, row, err := t.find(s.ServiceKey)
	if err != nil {
		return nil // it was deleted meanwhile
	}

	for i, el := range t.list(row.Block) {
		if i >= len(s.Destinations) {
			break
		}
		d := s.Destinations[i]
		overloaded := isOverloaded(atomic.LoadUint64(&t.destConns.at(el.slot()).Word))
		e.Choices = append(e.Choices, Choice{d, overloaded, choiceReason(e, s, d, overloaded)})
	}

	return nil
}

// serviceOf finds a packet's service, trying in order: its firewall mark, its address and port, the FTP service, and
// the service on port 0.
func (t *Table) serviceOf(q Query, mark uint32) (*lvs.ServiceState, error) {
	family := lvs.FamilyOf(q.To.Addr())
	at := func(port uint16) lvs.ServiceKey {
		return lvs.ServiceKey{Protocol: q.Protocol, Addr: netip.AddrPortFrom(q.To.Addr(), port), Family: family}
	}

	keys := []lvs.ServiceKey{at(q.To.Port())}
	if mark != 0 {
		keys = slices.Insert(keys, 0, lvs.ServiceKey{Mark: mark, Family: family})
	}
	if q.Protocol == lvs.TCP && (q.To.Port() == 20 || q.To.Port() >= 1024) {
		keys = append(keys, at(ftpPort))
	}

	for _, k := range append(keys, at(0)) {
		s, err := t.Service(k)
		if err == nil {
			return &s, nil
		}
		if !errors.Is(err, lvs.ErrNoService) {
			return nil, err
		}
	}

	return nil, nil
}

// hasTemplate reports whether a persistence template ties the client to the server.
func (t *Table) hasTemplate(s *lvs.ServiceState, q Query, server netip.AddrPort) (bool, error) {
	if s.Flags&lvs.Persistent == 0 || !server.IsValid() {
		return false, nil
	}

	masked := netip.PrefixFrom(q.From.Addr(), q.From.Addr().BitLen()).Addr()
	if s.Family == lvs.IPv4 && s.Netmask.Is4() {
		a, m := q.From.Addr().As4(), s.Netmask.As4()
		for i := range a {
			a[i] &= m[i]
		}
		masked = netip.AddrFrom4(a)
	} else if s.Family == lvs.IPv6 && s.PrefixLen > 0 {
		masked = netip.PrefixFrom(q.From.Addr(), s.PrefixLen).Masked().Addr()
	}

	template, err := t.firstConnection(func(c lvs.Connection) bool {
		return c.Template && c.Client.Addr() == masked && c.Destination.Addr() == server.Addr()
	})
	return template != nil, err
}

// choiceReason explains why a server was or was not chosen for a new connection.
func choiceReason(e *Explanation, s *lvs.ServiceState, d lvs.Destination, overloaded bool) string {
	switch {
	case d.Addr == e.Chosen && e.Persistent:
		return "chosen: persistence keeps the client here"
	case d.Addr == e.Chosen:
		return "chosen"
	case d.Drain:
		return "it is being drained"
	case d.Weight == 0:
		return "its weight is 0"
	case overloaded:
		return fmt.Sprintf("it is at its upper threshold, %d connections", d.Upper)
	case e.Persistent:
		return "persistence keeps the client elsewhere"
	}

	load := func(n uint64) string {
		return fmt.Sprintf("its load per weight, %d/%d, is not lower than the chosen server's", n, d.Weight)
	}
	switch s.Scheduler {
	case "rr", "wrr":
		return "it is another server's turn"
	case "lc":
		return fmt.Sprintf("its load, %d, is not lower than the chosen server's",
			uint64(d.ActiveConns)*256+uint64(d.InactConns))
	case "wlc":
		return load(uint64(d.ActiveConns)*256 + uint64(d.InactConns))
	case "sed", "nq":
		return load(uint64(d.ActiveConns) + 1)
	case "sh", "mh":
		return "the client's address hashes to another server"
	case "dh":
		return "the VIP hashes to another server"
	case "fo":
		return "its weight is not the largest"
	case "ovf":
		return fmt.Sprintf("its weight is not the largest, or it is full with %d active connections", d.ActiveConns)
	case "lblc", "lblcr":
		return "the destination stays with its earlier server, or gets the least loaded one"
	}

	return "it was not drawn, or has a higher load"
}
