package agentx

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// The types of PDU (RFC 2741, Section 6.1).
const (
	pduOpen       = 1
	pduClose      = 2
	pduRegister   = 3
	pduGet        = 5
	pduGetNext    = 6
	pduGetBulk    = 7
	pduTestSet    = 8
	pduCleanupSet = 11
	pduNotify     = 12
	pduPing       = 13
	pduAddCaps    = 16
	pduResponse   = 18
)

const (
	version       = 1
	flagContext   = 0x08
	flagBigEndian = 0x10
	headerSize    = 20
	maxPayload    = 1 << 20
)

// A pdu is one message. Responses repeat the three IDs of their request.
type pdu struct {
	kind, flags                  uint8
	session, transaction, packet uint32
	payload                      []byte
}

func readPDU(r io.Reader) (*pdu, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}

	p := &pdu{kind: header[1], flags: header[2], payload: header[4:]}
	d := p.decoder()
	p.session = d.uint32()
	p.transaction = d.uint32()
	p.packet = d.uint32()

	size := d.uint32()
	if header[0] != version || size > maxPayload {
		return nil, fmt.Errorf("it doesn't speak AgentX: it sent %q", header[:])
	}

	p.payload = make([]byte, size)
	_, err := io.ReadFull(r, p.payload)
	return p, err
}

// marshal encodes a PDU whose payload is big-endian.
func (p *pdu) marshal() []byte {
	e := append(make(encoder, 0, headerSize+len(p.payload)), version, p.kind, flagBigEndian, 0)
	return append(e.uint32(p.session).uint32(p.transaction).uint32(p.packet).uint32(uint32(len(p.payload))), p.payload...)
}

// An encoder appends big-endian fields (RFC 2741, Section 5).
type encoder []byte

func (e encoder) uint16(n uint16) encoder { return binary.BigEndian.AppendUint16(e, n) }
func (e encoder) uint32(n uint32) encoder { return binary.BigEndian.AppendUint32(e, n) }

func (e encoder) oid(o OID) encoder {
	e = append(e, byte(len(o)), 0, 0, 0)
	for _, n := range o {
		e = e.uint32(n)
	}
	return e
}

func (e encoder) string(s string) encoder {
	return append(append(e.uint32(uint32(len(s))), s...), make([]byte, -len(s)&3)...)
}

func (e encoder) variable(v *Variable) encoder {
	e = e.uint16(uint16(v.Type)).uint16(0).oid(v.Name)
	switch v.Type {
	case TypeInteger, TypeCounter32, TypeGauge32, TypeTimeTicks:
		return e.uint32(uint32(v.Number))
	case TypeCounter64:
		return binary.BigEndian.AppendUint64(e, v.Number)
	case TypeString, TypeIPAddress:
		return e.string(v.Bytes)
	}

	return e
}

// A decoder reads the fields of a payload. Past the end it returns zeros, and sets err.
type decoder struct {
	rest  []byte
	order binary.ByteOrder
	err   error
}

func (p *pdu) decoder() *decoder {
	if p.flags&flagBigEndian != 0 {
		return &decoder{rest: p.payload, order: binary.BigEndian}
	}
	return &decoder{rest: p.payload, order: binary.LittleEndian}
}

// word returns the next four bytes. Every field fills whole words.
func (d *decoder) word() (w []byte) {
	if len(d.rest) < 4 {
		d.rest = nil
		d.err = errors.New("its message is cut short")
		return make([]byte, 4)
	}

	w = d.rest[:4]
	d.rest = d.rest[4:]
	return w
}

func (d *decoder) uint32() uint32 { return d.order.Uint32(d.word()) }

func (d *decoder) pair() (first, second uint16) {
	w := d.word()
	return d.order.Uint16(w), d.order.Uint16(w[2:])
}

func (d *decoder) oid() (o OID, include bool) {
	w := d.word()
	o = make(OID, 0, 5+int(w[0]))
	if w[1] != 0 {
		o = append(o, 1, 3, 6, 1, uint32(w[1]))
	}

	for range w[0] {
		o = append(o, d.uint32())
	}

	return o, w[2] != 0
}
