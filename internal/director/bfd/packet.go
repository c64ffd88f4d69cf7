// Package bfd implements Bidirectional Forwarding Detection: two hosts exchange small packets many
// times a second, and notice within a fraction of a second when the path between them fails. It
// covers control packets (RFC 5880, Section 4), the session state machine (Section 6), and the
// limit on hops (RFC 5881 and 5883). These use neither sockets nor clocks; a Runner connects them
// to both. Like keepalived, it supports only asynchronous mode, without echo or authentication.
package bfd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"
)

// State is the state of a BFD session (RFC 5880, Section 4.1).
type State uint8

// The session states, with their values on the wire.
const (
	AdminDown State = 0
	Down      State = 1
	Init      State = 2
	Up        State = 3
)

func (s State) String() string { return [...]string{"AdminDown", "Down", "Init", "Up"}[s&3] }

// A Diagnostic is the reason why a session last went down (RFC 5880, Section 4.1).
type Diagnostic uint8

// The diagnostics that we use. Neighbours may send others.
const (
	NoDiagnostic         Diagnostic = 0
	Expired              Diagnostic = 1
	NeighbourDown        Diagnostic = 3
	AdministrativelyDown Diagnostic = 7
)

func (d Diagnostic) String() string {
	names := [...]string{
		"none", "no packet in time", "the echo function failed", "the neighbour said that it is down", "the forwarding plane was reset",
		"the path is down", "a concatenated path is down", "shut down by hand", "the way back is down",
	}
	if int(d) < len(names) {
		return names[d]
	}

	return fmt.Sprintf("diagnostic %d", uint8(d))
}

// A Packet is a BFD version 1 control packet without authentication.
type Packet struct {
	Diagnostic              Diagnostic
	State                   State
	Poll                    bool // requests an answer with Final set
	Final                   bool
	ControlPlaneIndependent bool  // the sender's BFD survives a failure of its control plane
	Demand                  bool  // the sender needs no periodic packets while both are Up
	Multiplier              uint8 // intervals without a packet after which the sender counts as down
	MyDiscr                 uint32
	YourDiscr               uint32 // the receiver's discriminator, or 0 if it is not known yet
	// On the wire the intervals are in microseconds, which allows up to 71 minutes.
	MinTx     time.Duration // shortest interval at which the sender wants to send
	MinRx     time.Duration // shortest at which it wants to receive; 0 stops periodic packets
	MinEchoRx time.Duration
}

const (
	version      = 1
	packetSize   = 24
	versionShift = 5
	stateShift   = 6

	flagPoll                    = 0x20
	flagFinal                   = 0x10
	flagControlPlaneIndependent = 0x08
	flagAuth                    = 0x04
	flagDemand                  = 0x02
	flagMultipoint              = 0x01
)

// Marshal encodes the packet for the wire.
func (p *Packet) Marshal() []byte {
	b := make([]byte, packetSize)
	b[0] = version<<versionShift | byte(p.Diagnostic)
	b[1] = byte(p.State) << stateShift
	for _, flag := range []struct {
		set bool
		bit byte
	}{{p.Poll, flagPoll}, {p.Final, flagFinal}, {p.ControlPlaneIndependent, flagControlPlaneIndependent}, {p.Demand, flagDemand}} {
		if flag.set {
			b[1] |= flag.bit
		}
	}

	b[2] = p.Multiplier
	b[3] = packetSize
	binary.BigEndian.PutUint32(b[4:], p.MyDiscr)
	binary.BigEndian.PutUint32(b[8:], p.YourDiscr)
	binary.BigEndian.PutUint32(b[12:], uint32(p.MinTx/time.Microsecond))
	binary.BigEndian.PutUint32(b[16:], uint32(p.MinRx/time.Microsecond))
	binary.BigEndian.PutUint32(b[20:], uint32(p.MinEchoRx/time.Microsecond))

	return b
}

// Parse decodes a packet. It rejects the packets that RFC 5880 (Section 6.8.6) discards regardless of the session,
// and ignores trailing bytes.
func Parse(b []byte) (*Packet, error) {
	if len(b) < packetSize {
		return nil, fmt.Errorf("%d bytes, expected at least %d", len(b), packetSize)
	}

	p := &Packet{
		Diagnostic:              Diagnostic(b[0] & 0x1f),
		State:                   State(b[1] >> stateShift),
		Poll:                    b[1]&flagPoll != 0,
		Final:                   b[1]&flagFinal != 0,
		ControlPlaneIndependent: b[1]&flagControlPlaneIndependent != 0,
		Demand:                  b[1]&flagDemand != 0,
		Multiplier:              b[2],
		MyDiscr:                 binary.BigEndian.Uint32(b[4:]),
		YourDiscr:               binary.BigEndian.Uint32(b[8:]),
		MinTx:                   microseconds(b[12:]),
		MinRx:                   microseconds(b[16:]),
		MinEchoRx:               microseconds(b[20:]),
	}

	switch {
	case b[0]>>versionShift != version:
		return nil, fmt.Errorf("version %d, expected %d", b[0]>>versionShift, version)
	case b[1]&flagAuth != 0:
		return nil, errors.New("it is authenticated, and this session is not")
	case b[3] < packetSize || int(b[3]) > len(b):
		return nil, fmt.Errorf("its length says %d, expected %d to %d", b[3], packetSize, len(b))
	case p.Multiplier == 0:
		return nil, errors.New("multiplier 0")
	case b[1]&flagMultipoint != 0:
		return nil, errors.New("it is for several receivers")
	case p.MyDiscr == 0:
		return nil, errors.New("its sender has no discriminator")
	case p.YourDiscr == 0 && p.State != Down && p.State != AdminDown:
		return nil, fmt.Errorf("state %s without the receiver's discriminator", p.State)
	case p.Poll && p.Final:
		return nil, errors.New("poll and final at once")
	}

	return p, nil
}

func microseconds(b []byte) time.Duration {
	return time.Duration(binary.BigEndian.Uint32(b)) * time.Microsecond
}
