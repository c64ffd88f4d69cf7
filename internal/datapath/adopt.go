package datapath

import (
	"cmp"
	"errors"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// maxPending limits how many synced connections may wait for their real server to be added.
const maxPending = 65536

// errTableFull is returned when a synced connection does not fit into the connection table.
var errTableFull = errors.New("the connection table is full")

type flowKey struct {
	protocol        lvs.Protocol
	client, virtual netip.AddrPort
}

func syncedKey(c *lvs.SyncedConnection) flowKey { return flowKey{c.Protocol, c.Client, c.Virtual} }

// pendingConn is a synced connection whose real server is not configured yet.
type pendingConn struct {
	lvs.SyncedConnection
	until time.Time
}

// Adopt inserts connections received from peer directors into the table, and returns how many it inserted.
//
// A connection whose server is not configured stays pending until its timeout, up to maxPending of them. Any call, even
// with no connections, retries them about once a second.
//
// Adopt returns ErrNotLoaded without a data path. If the table is full, it inserts what fits and returns an error.
func (m *Mirror) Adopt(connections []lvs.SyncedConnection) (int, error) {
	if err := m.open(); err != nil {
		return 0, err
	}

	var retried int
	var first error
	if m.servers.refresh(m.table) {
		retried, first = m.retryPending()
	}

	adopted, err := m.insert(connections, func(c *lvs.SyncedConnection, waits bool) {
		key := syncedKey(c)
		if !waits {
			delete(m.pending, key)
		} else if _, known := m.pending[key]; known || len(m.pending) < maxPending {
			m.pending[key] = pendingConn{*c, time.Now().Add(c.Timeout)}
			if !known && m.servers.isStranded(c) {
				m.stranded.Add(1)
			}
		}
	})

	m.guardStranded()
	return retried + adopted, cmp.Or(first, err)
}

// retryPending inserts the pending connections whose server has come, forgets the expired ones, and
// counts the stranded anew.
func (m *Mirror) retryPending() (int, error) {
	all := make([]lvs.SyncedConnection, 0, len(m.pending))
	for key, w := range m.pending {
		if time.Now().After(w.until) {
			delete(m.pending, key)
		} else {
			all = append(all, w.SyncedConnection)
		}
	}

	stranded := int64(0)
	adopted, err := m.insert(all, func(c *lvs.SyncedConnection, waits bool) {
		if !waits {
			delete(m.pending, syncedKey(c))
		} else if m.servers.isStranded(c) {
			stranded++
		}
	})

	m.stranded.Store(stranded)
	return adopted, err
}

// Waiting returns how many synced connections are waiting for their real server to be added.
func (m *Mirror) Waiting() int { return len(m.pending) }

// encode fills in a for the adopting program and returns ADOPTION_DONE, or returns why the
// connection can't be inserted.
func (m *Mirror) encode(c *lvs.SyncedConnection, a *directorAdopted) directorAdoption {
	family := uint8(lvs.FamilyOf(c.Client.Addr()))
	slot := m.servers.slotOf(m.table, c)
	if slot == 0 {
		return directorAdoptionADOPTION_NO_SERVER
	}

	d := m.table.dests.at(slot)
	*a = directorAdopted{
		Client:   mapped(c.Client.Addr()),
		Cport:    bigEndian(c.Client.Port()),
		Vaddr:    mapped(c.Virtual.Addr()),
		Vport:    bigEndian(c.Virtual.Port()),
		Server:   d.Addr,
		Slot:     slot,
		Protocol: uint8(c.Protocol),
		Family:   family,
		Timeout:  uint32(min(c.Timeout/time.Second, stateTimeoutMask)),
		State:    uint64(c.State) & stateMask,
	}

	if c.Copy {
		a.Copy = 1
	}

	if c.Template {
		a.Family |= familyTemplate
		if a.Protocol == 0 { // a firewall-mark template: encode the mark as the service's key does
			a.Vaddr = d.Vaddr
		}
	}

	if c.Local.IsValid() && !c.Template {
		if !m.servers.connectsFrom(d, c.Local.Addr()) {
			return directorAdoptionADOPTION_OURS // its replies would go to the peer; a reset is better than a hang
		}
		a.Local = mapped(c.Local.Addr())
		a.Lport = bigEndian(c.Local.Port())
	}

	if c.Splice != (lvs.Splice{}) && !c.Template {
		a.Adjust = adjustmentOf(c.Splice)
		a.State = a.State | stateSpliced
	}

	if c.Inactive && !c.Template {
		a.State |= stateInactive
	}
	if d.Port != bigEndian(c.Destination.Port()) {
		a.State |= stateOwnPort
	}

	return directorAdoptionADOPTION_DONE
}

// A serverIndex maps the real server that a synced connection names to its slot, which is its row in the dests map.
type serverIndex struct {
	built time.Time
	slots map[serverKey][]uint32
	local map[uint32]map[netip.Addr]bool // the local addresses, by service ID
	ecmp  map[serverKey]bool             // the ECMP services, as keys without a server's address
}

// serviceKeyOf returns the serverKey of a synced connection, without the server's address.
func serviceKeyOf(c *lvs.SyncedConnection) serverKey {
	family := lvs.FamilyOf(c.Client.Addr())
	if c.Mark != 0 {
		return serverKey{family: uint8(family), vaddr: markAddr(c.Mark, family)}
	}
	return serverKey{protocol: uint8(c.Protocol), family: uint8(family), vaddr: mapped(c.Virtual.Addr())}
}

// indexTTL is how long a serverIndex, the cache of the real servers' row numbers, stays valid. That is safe because a
// deleted server keeps its row much longer (trashTime).
const indexTTL = time.Second

// A serverKey identifies a real server by its address and its service, ignoring ports.
type serverKey struct {
	protocol, family uint8
	vaddr, addr      directorAddr
}

// refresh rebuilds the index from real servers to their rows in the dests map, if it is older than indexTTL. It reports
// whether it did.
func (x *serverIndex) refresh(t *Table) bool {
	if time.Since(x.built) < indexTTL {
		return false
	}

	x.built = time.Now()
	x.slots = map[serverKey][]uint32{}
	x.local = t.localByService()
	x.ecmp = map[serverKey]bool{}
	for slot := range uint32(len(t.servers())) {
		if d := t.dests.at(slot); d.Flags&destUsed != 0 {
			name := serverKey{d.Protocol, d.Family, d.Vaddr, d.Addr}
			x.slots[name] = append(x.slots[name], slot)
			if d.Ecmp != 0 && d.Flags&destAvailable != 0 {
				x.ecmp[serverKey{protocol: d.Protocol, family: d.Family, vaddr: d.Vaddr}] = true
			}
		}
	}

	return true
}

// connectsFrom reports whether this director may send to the server from that address by FULLNAT. With ECMP that is any
// director's, because its owner goes on taking the replies.
func (x *serverIndex) connectsFrom(d *directorDest, local netip.Addr) bool {
	if uint8(lvs.FamilyOf(local)) != d.RipFamily {
		return false
	}

	return d.Ecmp != 0 || x.local[d.Service][local] || mapped(local) == d.Source
}

// slotOf returns the row of a synced connection's real server in the dests map, or 0. Among the service's servers with
// that address, it prefers the one with the connection's port, then one without a port. A server with another port
// matches only if the connection's port is not translated: persistence may have sent it there from another port.
func (x *serverIndex) slotOf(t *Table, c *lvs.SyncedConnection) uint32 {
	name := serviceKeyOf(c)
	name.addr = mapped(c.Destination.Addr())

	best := uint32(0)
	rank := 0
	for _, slot := range x.slots[name] {
		d := t.dests.at(slot)
		r := 1
		vport := bigEndian(c.Virtual.Port())
		port := bigEndian(c.Destination.Port())
		switch {
		case d.Port == port && d.Vport == vport:
			r = 5
		case d.Port == port:
			r = 4
		case d.Port == 0:
			r = 3
		case port != vport:
			continue // NAT to a port that no server has
		case d.Vport == bigEndian(ftpPort):
			r = 2 // FTP data
		}

		if d.Flags&destAvailable != 0 {
			r += 10
		}

		if r > rank {
			best = slot
			rank = r
		}
	}

	return best
}
