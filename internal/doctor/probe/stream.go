package probe

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"syscall"

	"github.com/gopacket/gopacket/layers"
)

// The sizes of the segments that a stream sends, in bytes.
const (
	defaultSegment = 536  // RFC 9293, Section 3.7.1
	largestSegment = 1200 // fits every tunnel, so a stream needs no path MTU discovery
)

// A stream is the client's side of a TCP connection (RFC 9293), with just enough for one small request. It ignores the
// server's window, and drops segments that arrive out of order. It has no socket and no clock.
type stream struct {
	send    func(*layers.TCP, []byte)
	ourMSS  uint16
	segment int

	open     bool   // the SYN-ACK has arrived
	first    uint32 // the sequence number of unacked, or of the SYN
	unacked  []byte
	expected uint32 // the server's next sequence number
	received []byte // not yet read
	err      error  // io.EOF after the server's FIN, or the errno for its reset
}

// repeat sends all that the server has not acknowledged.
func (s *stream) repeat() {
	if s.open {
		s.sendFrom(0)
		return
	}

	mss := layers.TCPOption{
		OptionType: layers.TCPOptionKindMSS,
		OptionData: binary.BigEndian.AppendUint16(nil, s.ourMSS),
	}

	s.send(&layers.TCP{SYN: true, Seq: s.first, Options: []layers.TCPOption{mss}}, nil)
}

func (s *stream) write(data []byte) {
	s.unacked = append(s.unacked, data...)
	s.sendFrom(len(s.unacked) - len(data))
}

func (s *stream) sendFrom(offset int) {
	seq := s.first + uint32(offset)
	for data := range slices.Chunk(s.unacked[offset:], s.segment) {
		s.send(&layers.TCP{ACK: true, PSH: true, Seq: seq, Ack: s.expected}, data)
		seq += uint32(len(data))
	}
}

func (s *stream) next() uint32 { return s.first + uint32(len(s.unacked)) }

// take handles a segment from the server.
func (s *stream) take(t *layers.TCP) {
	switch {
	case !s.open:
		s.takeFirst(t)

	case t.RST:
		if s.err == nil && t.Seq-s.expected <= window {
			s.err = syscall.ECONNRESET
		}

	default:
		if n := t.Ack - s.first; t.ACK && n <= uint32(len(s.unacked)) {
			s.first = t.Ack
			s.unacked = s.unacked[n:]
		}

		if known := s.expected - t.Seq; s.err == nil && !t.SYN && known <= uint32(len(t.Payload)) {
			s.received = append(s.received, t.Payload[known:]...)
			s.expected = t.Seq + uint32(len(t.Payload))
			if t.FIN {
				s.expected++
				s.err = io.EOF
			}
		}

		if len(t.Payload) > 0 || t.FIN || t.SYN {
			s.acknowledge()
		}
	}
}

func (s *stream) takeFirst(t *layers.TCP) {
	switch {
	case !t.ACK:

	case t.Ack != s.first+1: // the server remembers an earlier connection from this port
		if !t.RST {
			s.send(&layers.TCP{RST: true, Seq: t.Ack}, nil)
		}

	case t.RST:
		s.err = syscall.ECONNREFUSED

	case t.SYN:
		s.open = true
		s.first = t.Ack
		s.expected = t.Seq + 1
		s.segment = defaultSegment
		for _, o := range t.Options {
			if o.OptionType == layers.TCPOptionKindMSS && len(o.OptionData) == 2 {
				s.segment = min(max(int(binary.BigEndian.Uint16(o.OptionData)), defaultSegment), largestSegment)
			}
		}

		s.acknowledge()
	}
}

func (s *stream) acknowledge() { s.send(&layers.TCP{ACK: true, Seq: s.next(), Ack: s.expected}, nil) }

// end sends the last segment: a FIN if the server has sent its own, and otherwise a reset.
func (s *stream) end() {
	switch {
	case !s.open:
		if errors.Is(s.err, ErrLooped) { // a director ignores a reset in SYN_RECV, and the entry would hold a drain up for a minute
			s.send(&layers.TCP{FIN: true, Seq: s.first + 1}, nil)
		}
		s.send(&layers.TCP{RST: true, Seq: s.first + 1}, nil)
	case s.err == io.EOF: //nolint:errorlint // never wrapped
		s.send(&layers.TCP{FIN: true, ACK: true, Seq: s.next(), Ack: s.expected}, nil)
	default:
		s.send(&layers.TCP{RST: true, ACK: true, Seq: s.next(), Ack: s.expected}, nil)
	}
}
