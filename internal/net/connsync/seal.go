package connsync

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"time"
)

// A frame is a datagram of Drover's own sync protocol. The layout, by byte offset, with big-endian numbers:
//
//	 0 "drvr"    4 version   5 kind   6 marks   7 0
//	 8 sender    random ID, new at each start
//	16 number    counts all of the sender's datagrams and never repeats
//	24 time      the sender's clock, in nanoseconds since 1970
//	32 sequence  connections: sequence number in the sender's stream; hello: the last one sent
//	40 body
//	   HMAC-SHA256 of everything before it, 32 bytes
//
// Without a key, the HMAC uses an empty one. It then detects corruption, but not forgery.
type frame struct {
	kind     kind
	marks    mark
	sender   uint64
	number   uint64
	at       time.Time
	sequence uint64
	body     []byte
}

const (
	frameMagic      = "drvr"
	frameVersion    = 1
	frameHeaderSize = 40
	frameOverhead   = frameHeaderSize + sha256.Size
)

type kind uint8

const (
	kindHello kind = iota + 1
	kindConnections
	kindNack      // asks for lost datagrams to be resent
	kindOverrides // sent only to peers whose hello says that they accept overrides
	kindLocal     // see local.go
	kinds
)

// A mark is a header flag on the first or last datagram of a full copy of the sender's connection table.
type mark uint8

const (
	markBegin mark = 1 << iota
	markEnd
)

// seal encodes the frame and signs it with key.
func (f *frame) seal(key []byte) []byte {
	b := make([]byte, 0, frameOverhead+len(f.body))
	b = append(b, frameMagic...)
	b = append(b, frameVersion, byte(f.kind), byte(f.marks), 0)
	for _, n := range []uint64{f.sender, f.number, uint64(f.at.UnixNano()), f.sequence} {
		b = binary.BigEndian.AppendUint64(b, n)
	}

	b = append(b, f.body...)
	return appendMAC(key, b, b)
}

func appendMAC(key, b, to []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(b)
	return h.Sum(to)
}

// openFrame verifies and decodes a datagram. The frame's body aliases b. Any error is a *Refusal.
func openFrame(b, key []byte) (*frame, error) {
	if len(b) < frameOverhead || string(b[:len(frameMagic)]) != frameMagic {
		return nil, refuse(ReasonForeign, "%d bytes that are no datagram of a Drover", len(b))
	}
	if b[4] != frameVersion {
		return nil, refuse(ReasonVersion, "version %d, expected %d", b[4], frameVersion)
	}

	signed := b[:len(b)-sha256.Size]
	signature := b[len(b)-sha256.Size:]
	if !hmac.Equal(signature, appendMAC(key, signed, nil)) {
		return nil, refuse(ReasonForged, "wrong signature: another key, or the datagram was changed on the way")
	}

	f := &frame{
		kind:     kind(b[5]),
		marks:    mark(b[6]),
		sender:   binary.BigEndian.Uint64(b[8:]),
		number:   binary.BigEndian.Uint64(b[16:]),
		at:       time.Unix(0, int64(binary.BigEndian.Uint64(b[24:]))),
		sequence: binary.BigEndian.Uint64(b[32:]),
		body:     signed[frameHeaderSize:],
	}
	if f.kind == 0 || f.kind >= kinds {
		return nil, refuse(ReasonVersion, "kind %d is not known", f.kind)
	}

	return f, nil
}
