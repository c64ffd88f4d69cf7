package datapath

import (
	"cmp"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Parts of a connection's state word: STATE_* in bpf/maps/conn.h.
const (
	stateMask         = 0xf
	stateOwnPort      = 1 << 4
	stateLocal        = 1 << 6
	stateInactive     = 1 << 8
	stateNoOutput     = 1 << 9
	stateForwardShift = 10
	stateForwardMask  = 3
	stateLifeShift    = 12
	stateLifeMask     = 7
	stateAdopted      = 1 << 15
	stateTimeoutShift = 16
	stateTimeoutMask  = 1<<24 - 1

	stateGenerationShift = 40
	stateGenerationMask  = 1<<21 - 1
	stateSpliced         = 1 << 61
)

// familyTemplate marks an entry as a persistence template. It is FAMILY_TEMPLATE in bpf/packet/addr.h.
const familyTemplate = 0x80

func lifeOf(word uint64) directorLife {
	return directorLife(word >> stateLifeShift & stateLifeMask)
}

// forwardingOf returns a connection's method. The state word has only the low bits of FULLNAT's number.
func forwardingOf(word uint64) lvs.Forwarding {
	f := lvs.Forwarding(word >> stateForwardShift & stateForwardMask)
	if f == lvs.FullNAT&stateForwardMask {
		return lvs.FullNAT
	}
	return f
}

func generationOf(word uint64) uint64 { return word >> stateGenerationShift & stateGenerationMask }

// Connections returns the live connections and persistence templates, sorted by virtual address, client and protocol.
func (t *Table) Connections() ([]lvs.Connection, error) {
	var all []lvs.Connection
	err := t.eachConnection(func(_ *directorConn, entry connCopy, now uint32) {
		all = append(all, t.connection(&entry, now))
	})
	slices.SortFunc(all, func(a, b lvs.Connection) int {
		return cmp.Or(a.Virtual.Compare(b.Virtual), a.Client.Compare(b.Client), cmp.Compare(a.Protocol, b.Protocol))
	})

	return all, err
}

// CountLocal counts FULLNAT's connections by service and local address. It includes closed ones,
// which still hold a port.
func (t *Table) CountLocal() (map[lvs.LocalUse]int, error) {
	counts := map[lvs.LocalUse]int{}
	err := t.eachConnection(func(_ *directorConn, entry connCopy, now uint32) {
		if local := t.connection(&entry, now).Local; local.IsValid() {
			d := t.dests.at(entry.Dest)
			service := keyFrom(directorServiceKey{Addr: d.Vaddr, Port: d.Vport, Protocol: d.Protocol, Family: d.Family})
			counts[lvs.LocalUse{Service: service, Addr: local.Addr()}]++
		}
	})

	return counts, err
}

// A connCopy is a consistent copy of an entry of the connection table, with its rows in other maps.
type connCopy struct {
	directorConn
	binding directorBinding // zero without FULLNAT
	splice  lvs.Splice      // zero without the SYN proxy
}

// readConn copies an entry that the BPF programs may be changing. If the state word changes during the copy, the entry
// may hold another connection, so it retries.
func (v *view) readConn(c *directorConn, index uint32) (entry connCopy, live bool) {
	for range 3 {
		before := atomic.LoadUint64(&c.State)
		if lifeOf(before) != directorLifeLIFE_LIVE {
			return entry, false
		}

		entry = connCopy{directorConn: *c}
		if forwardingOf(before) == lvs.FullNAT && entry.Family&familyTemplate == 0 && index < uint32(v.bindings.len()) {
			entry.binding = *v.bindings.at(index)
		}

		entry.splice = v.spliceOf(index, before)
		finishReads()

		if atomic.LoadUint64(&c.State) == before {
			entry.State = before
			return entry, true
		}
	}

	return entry, lifeOf(entry.State) == directorLifeLIFE_LIVE
}

func (t *Table) connection(c *connCopy, now uint32) lvs.Connection {
	var server directorDest
	if c.Dest < uint32(t.dests.len()) {
		server = *t.dests.at(c.Dest)
	}

	template := c.Family&familyTemplate != 0
	c.Family &^= familyTemplate
	timeout := time.Duration(c.State>>stateTimeoutShift&stateTimeoutMask) * time.Second
	idle := time.Duration(max(int32(now-c.Seen), 0)) * time.Millisecond

	port := server.Port
	if c.State&stateOwnPort != 0 {
		port = c.Vport
	}

	var local netip.AddrPort
	if c.binding.Port != 0 {
		local = addrPort(c.binding.Addr, c.binding.Port, server.RipFamily)
	}

	return lvs.Connection{
		Protocol:    lvs.Protocol(c.Protocol),
		Client:      addrPort(c.Client, c.Cport, c.Family),
		Virtual:     addrPort(c.Vaddr, c.Vport, c.Family),
		Destination: addrPort(server.Addr, port, server.RipFamily),
		State:       lvs.State(c.State & stateMask),
		Template:    template,
		Expires:     max(timeout-idle, 0),
		Forwarding:  forwardingOf(c.State),
		Local:       local,
		Active:      c.State&stateInactive == 0,
	}
}
