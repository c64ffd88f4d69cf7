package connsync

import (
	"encoding/binary"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A hello announces a director, and acknowledges what it has received from each peer. The body, by byte offset:
//
//	 0 oldest       lowest sequence number that the sender can still resend
//	 8 connections  in the sender's table, 4 bytes
//	12 unserved     the sender's virtual servers without quorum, 4 bytes
//	16 number of peers, 4 bytes, followed by 40 bytes for each:
//	    0 id         the peer's sender ID
//	    8 challenge  random; by echoing it, the peer proves that it is live and not a replay
//	   16 answer     echo of the peer's challenge, or 0
//	   24 received   sequence number up to which the sender has all of the peer's stream
//	   32 state      bit 0: the sender needs the peer's full table; bit 1: has it; bit 2: accepts overrides;
//	              bit 3: has withdrawn a VIP; bit 4: knows Drover's options, which 0.3.0 does without saying so
//	   33 checksum   of the sender's overrides, 7 bytes
type hello struct {
	oldest      uint64
	connections uint32
	unserved    uint32
	peers       []helloEntry
}

type helloEntry struct {
	id, challenge, answer, received        uint64
	needsTable, hasTable, acceptsOverrides bool
	checksum                               uint64 // of the sender's overrides: see Overrides
	withdrawn                              bool   // see PeerOptions.Withdrawn
	knowsOptions                           bool
}

const (
	helloHeaderSize       = 20
	helloEntrySize        = 40
	stateNeedsTable       = 1
	stateHasTable         = 2
	stateAcceptsOverrides = 4
	stateWithdrawn        = 8
	stateKnowsOptions     = 16
)

func (h *hello) marshal() []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, helloHeaderSize+helloEntrySize*len(h.peers)), h.oldest)
	b = binary.BigEndian.AppendUint32(b, h.connections)
	b = binary.BigEndian.AppendUint32(b, h.unserved)
	b = binary.BigEndian.AppendUint32(b, uint32(len(h.peers)))
	for _, o := range h.peers {
		for _, n := range []uint64{o.id, o.challenge, o.answer, o.received} {
			b = binary.BigEndian.AppendUint64(b, n)
		}

		state := uint64(0)
		if o.needsTable {
			state |= stateNeedsTable
		}
		if o.hasTable {
			state |= stateHasTable
		}
		if o.acceptsOverrides {
			state |= stateAcceptsOverrides
		}
		if o.withdrawn {
			state |= stateWithdrawn
		}
		if o.knowsOptions {
			state |= stateKnowsOptions
		}

		b = binary.BigEndian.AppendUint64(b, state<<56|o.checksum&checksumMask)
	}

	return b
}

// parseHello parses the body of a hello. Any error is a *Refusal.
func parseHello(b []byte) (*hello, error) {
	if len(b) < helloHeaderSize ||
		uint64(len(b)-helloHeaderSize) != helloEntrySize*uint64(binary.BigEndian.Uint32(b[16:])) {
		return nil, refuse(ReasonLength, "a hello of %d bytes", len(b))
	}

	h := &hello{
		oldest:      binary.BigEndian.Uint64(b),
		connections: binary.BigEndian.Uint32(b[8:]),
		unserved:    binary.BigEndian.Uint32(b[12:]),
	}

	for b = b[helloHeaderSize:]; len(b) > 0; b = b[helloEntrySize:] {
		h.peers = append(h.peers, helloEntry{
			id:               binary.BigEndian.Uint64(b),
			challenge:        binary.BigEndian.Uint64(b[8:]),
			answer:           binary.BigEndian.Uint64(b[16:]),
			received:         binary.BigEndian.Uint64(b[24:]),
			needsTable:       b[32]&stateNeedsTable != 0,
			hasTable:         b[32]&stateHasTable != 0,
			acceptsOverrides: b[32]&stateAcceptsOverrides != 0,
			checksum:         binary.BigEndian.Uint64(b[32:]) & checksumMask,
			withdrawn:        b[32]&stateWithdrawn != 0,
			knowsOptions:     b[32]&stateKnowsOptions != 0,
		})
	}

	return h, nil
}

// A span is an inclusive range of sequence numbers. The body of a NACK is the ID of the stream's
// sender, followed by the spans to resend, 16 bytes each.
type span struct{ first, last uint64 }

func marshalNack(of uint64, lost []span) []byte {
	b := binary.BigEndian.AppendUint64(nil, of)
	for _, s := range lost {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, s.first), s.last)
	}
	return b
}

// parseNack parses the body of a NACK: whose stream it refers to, and the spans to resend. Any error is a *Refusal.
func parseNack(b []byte) (of uint64, lost []span, err error) {
	if len(b)%16 != 8 {
		return 0, nil, refuse(ReasonLength, "a question of %d bytes", len(b))
	}

	of = binary.BigEndian.Uint64(b)

	for b = b[8:]; len(b) > 0; b = b[16:] {
		s := span{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
		if s.last < s.first {
			return 0, nil, refuse(ReasonLength, "a question for %d to %d", s.first, s.last)
		}
		lost = append(lost, s)
	}

	return of, lost, nil
}

// parseConnections parses the body of a datagram of connections, and appends them to earlier. Any
// error is a *Refusal, and then it appends none.
func parseConnections(earlier []lvs.SyncedConnection, b []byte) (Message, error) {
	m := Message{Connections: earlier}
	for len(b) > 0 {
		c, size, known, err := parseRecord(b)
		if err != nil {
			return Message{Connections: earlier}, err
		}

		if known {
			m.Connections = append(m.Connections, c)
		} else {
			m.LeftOut++
		}

		b = b[size:]
	}

	return m, nil
}
