package ipvs

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A directory finds the service and server of a connection, which the kernel does not list with it.
type directory struct {
	byAddress map[lvs.ServiceKey]*lvs.ServiceState
	byMark    []*lvs.ServiceState
}

func directoryOf(services []lvs.ServiceState) *directory {
	d := &directory{byAddress: map[lvs.ServiceKey]*lvs.ServiceState{}}
	for i := range services {
		if s := &services[i]; s.Mark != 0 {
			d.byMark = append(d.byMark, s)
		} else {
			d.byAddress[s.ServiceKey] = s
		}
	}

	return d
}

// resolve returns the service that has a connection's server, and sets the connection's forwarding
// method. It returns nil if the server is deleted. Of several firewall-mark services with the same
// server, it can only return the first, except for a template, which names its mark.
func (d *directory) resolve(c *lvs.Connection) *lvs.ServiceState {
	c.Active = c.Protocol != lvs.UDP && c.State == lvs.StateEstablished && !c.Template

	family := lvs.FamilyOf(c.Virtual.Addr())
	for _, port := range servicePorts(c.Virtual.Port()) {
		key := lvs.ServiceKey{Protocol: c.Protocol, Addr: netip.AddrPortFrom(c.Virtual.Addr(), port), Family: family}
		if s := d.byAddress[key]; s != nil && takeForwarding(c, s) {
			return s
		}
	}

	for _, s := range d.byMark {
		if c.Protocol == lvs.ProtocolNone && binary.BigEndian.Uint32(c.Virtual.Addr().AsSlice()) != s.Mark {
			continue
		}
		if s.Family == family && takeForwarding(c, s) {
			return s
		}
	}

	return nil
}

const (
	ftpDataPort   = 20
	ftpPort       = 21
	firstUserPort = 1024
)

// servicePorts returns the ports of the services that can own an entry of this port, in the order in which ip_vs tries
// them. An FTP service also takes the data connections, and its templates have port 0.
func servicePorts(port uint16) []uint16 {
	if port == 0 || port == ftpDataPort || port >= firstUserPort {
		return []uint16{port, ftpPort, 0}
	}
	return []uint16{port, 0}
}

func takeForwarding(c *lvs.Connection, s *lvs.ServiceState) bool {
	for i := range s.Destinations {
		if d := &s.Destinations[i]; goesTo(c, &s.Service, d.Addr) {
			c.Forwarding = d.Forwarding
			return true
		}
	}

	return false
}

// goesTo reports whether a connection goes to a server of s. A server of port 0 keeps the client's port, and a template
// may have port 0. Persistence and FTP keep every port but the service's own, whatever the server's port is.
func goesTo(c *lvs.Connection, s *lvs.Service, server netip.AddrPort) bool {
	port := c.Destination.Port()
	preservesPorts := s.Flags&lvs.Persistent != 0 || s.Addr.Port() == ftpPort
	preserved := preservesPorts && port == c.Virtual.Port() && port != s.Addr.Port()
	portMatches := port == server.Port() || server.Port() == 0 || port == 0 || preserved
	return c.Destination.Addr() == server.Addr() && portMatches
}

// EachConnection calls visit for each connection and persistence template, until visit returns false. If k is not nil,
// it visits only the entries of that service, or returns lvs.ErrNoService. Forwarding is the server's present method.
func (t *Table) EachConnection(k *lvs.ServiceKey, visit func(lvs.Connection) bool) error {
	services, err := t.candidates(k)
	if err != nil {
		return err
	}

	d := directoryOf(services)
	return t.kernel.connections(func(c lvs.Connection) bool {
		if s := d.resolve(&c); k != nil && (s == nil || s.ServiceKey != *k) {
			return true
		}
		return visit(c)
	})
}

// candidates returns the services that are needed to tell the connections of k from all others.
func (t *Table) candidates(k *lvs.ServiceKey) ([]lvs.ServiceState, error) {
	if k == nil {
		return t.kernel.services()
	}

	own, err := t.kernel.service(*k)
	hasOnePort := k.Mark == 0 && k.Addr.Port() != 0 && k.Addr.Port() != ftpPort
	if err != nil || hasOnePort {
		return []lvs.ServiceState{own}, err
	}

	all, err := t.kernel.services()
	return append([]lvs.ServiceState{own}, all...), err
}

// Connections returns all connections and persistence templates.
func (t *Table) Connections() (all []lvs.Connection, err error) {
	err = t.EachConnection(nil, func(c lvs.Connection) bool {
		all = append(all, c)
		return true
	})
	return all, err
}

// CountLocal returns no counts, because ip_vs has no FULLNAT.
func (*Table) CountLocal() (map[lvs.LocalUse]int, error) { return map[lvs.LocalUse]int{}, nil }

func (t *Table) server(k lvs.ServiceKey, addr netip.AddrPort) (lvs.ServiceState, lvs.Destination, error) {
	s, err := t.read(k)
	if errors.Is(err, lvs.ErrNoService) {
		err = lvs.ErrServiceNotDefined
	}
	if err != nil {
		return s, lvs.Destination{}, err
	}

	if i := indexOf(&s, addr); i >= 0 {
		return s, s.Destinations[i], nil
	}

	return s, lvs.Destination{}, lvs.ErrNoDestination
}

// connectionsOf returns a server's connections for which match returns true.
func (t *Table) connectionsOf(k lvs.ServiceKey, server netip.AddrPort, match func(*lvs.Connection) bool) (all []lvs.Connection, err error) {
	s, _, err := t.server(k, server)
	if err != nil {
		return nil, err
	}

	err = t.EachConnection(&k, func(c lvs.Connection) bool {
		if !c.Template && goesTo(&c, &s.Service, server) && match(&c) {
			all = append(all, c)
		}
		return true
	})

	return all, err
}

// isOpen reports whether a connection is still in use. Without NAT, ip_vs sees only the client's FIN.
func isOpen(c *lvs.Connection) bool {
	switch {
	case c.Protocol == lvs.SCTP:
		return !lvs.SCTPEnded(c.State)
	case c.Protocol != lvs.TCP:
		return true
	case c.State == lvs.StateFinWait:
		return c.Forwarding == lvs.Masquerade
	}

	return c.State != lvs.StateTimeWait && c.State != lvs.StateClose && c.State != lvs.StateLastAck
}

// CountOpen counts a server's connections that are still in use. Errors: lvs.ErrServiceNotDefined,
// lvs.ErrNoDestination.
func (t *Table) CountOpen(k lvs.ServiceKey, server netip.AddrPort) (int, error) {
	open, err := t.connectionsOf(k, server, isOpen)
	return len(open), err
}

// Reset removes a server's connections from the table, and returns the connections that were open. The host answers the
// next TCP packet of each with RST, and the next UDP packet is scheduled again.
func (t *Table) Reset(k lvs.ServiceKey, server netip.AddrPort) ([]lvs.Connection, error) {
	return t.expire(k, server, isOpen)
}

// Retire removes a server's connections if clients have closed some that ip_vs still holds in FIN_WAIT. A new SYN from
// the same port would return to this server, whatever its weight.
func (t *Table) Retire(k lvs.ServiceKey, server netip.AddrPort) error {
	_, err := t.expire(k, server, func(c *lvs.Connection) bool { return c.State == lvs.StateFinWait && !isOpen(c) })
	return err
}

const (
	expirePolls    = 10
	expireInterval = 20 * time.Millisecond
)

// expire removes all of a server's connections if some match, and returns those. ip_vs has no
// command for that, but with expire_nodest_conn it removes the connections of a deleted server: at
// once since Linux 5.9, and before that at their next packet. So the server is deleted for a
// moment, in a transaction that is then undone.
func (t *Table) expire(k lvs.ServiceKey, server netip.AddrPort, match func(*lvs.Connection) bool) ([]lvs.Connection, error) {
	found, err := t.connectionsOf(k, server, match)
	if err != nil || len(found) == 0 {
		return nil, err
	}

	if err := t.Begin(); err != nil {
		return nil, err
	}

	s, err := t.stage(k)
	if err == nil {
		err = t.writeSetting("expire_nodest_conn", "1")
	}
	if err == nil {
		err = t.dropServer(s, server)
	}

	for polls, left := 0, true; err == nil && left && polls < expirePolls; polls++ {
		time.Sleep(expireInterval)
		left, err = t.holdsAny(found)
	}

	return found, errors.Join(err, t.rollBack())
}

func (t *Table) holdsAny(connections []lvs.Connection) (found bool, err error) {
	wanted := map[flow]netip.AddrPort{}
	for i := range connections {
		wanted[flowOf(&connections[i])] = connections[i].Destination
	}

	err = t.kernel.connections(func(c lvs.Connection) bool {
		found = wanted[flowOf(&c)] == c.Destination
		return !found
	})

	return found, err
}

// A flow identifies an entry of the connection table.
type flow struct {
	protocol        lvs.Protocol
	client, virtual netip.AddrPort
}

func flowOf(c *lvs.Connection) flow { return flow{c.Protocol, c.Client, c.Virtual} }
