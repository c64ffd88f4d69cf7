package answer

import (
	"encoding/binary"
	"net/netip"
)

// The numbers of RFC 1035, RFC 6891 (EDNS) and RFC 7871 (Client Subnet).
const (
	headerSize = 12
	maxName    = 255 // bytes on the wire

	flagResponse      = 0x8000
	maskOpcode        = 0x7800
	flagAuthoritative = 0x0400
	flagTruncated     = 0x0200
	flagsCopied       = maskOpcode | 0x0100 | 0x0010 // with RD and CD
	flagDNSSECOK      = 0x8000                       // in the OPT record

	opcodeNotify = 4 << 11
	opcodeUpdate = 5 << 11

	typeA    = 1
	typeNS   = 2
	typeSOA  = 6
	typeAAAA = 28
	typeOPT  = 41
	typeIXFR = 251
	typeAXFR = 252
	typeANY  = 255
	classIN  = 1

	optionSubnet = 8
)

var be = binary.BigEndian

// A query is a parsed request. Its slices point into the message.
type query struct {
	flags        uint16
	question     []byte // name, type and class, as they were sent; nil if there is none
	qtype, class uint16

	edns     bool
	version  byte
	dnssecOK bool
	size     int          // the largest response that the client takes by UDP
	subnet   netip.Prefix // not valid without the option
	badEDNS  bool
}

// name returns the question's name in wire format.
func (q *query) name() []byte { return q.question[:len(q.question)-4] }

// parse reads a request, and reports whether it is one: not a response, and complete. It has one
// question, or none. A request without a question tests an unknown opcode (RFC 8906), or asks for a
// cookie (RFC 7873).
func (q *query) parse(msg []byte) bool {
	if len(msg) < headerSize {
		return false
	}

	q.flags = be.Uint16(msg[2:])
	questions := be.Uint16(msg[4:])
	if q.flags&flagResponse != 0 || questions > 1 {
		return false
	}
	if questions == 1 && !q.readQuestion(msg) {
		return false
	}

	at := headerSize + len(q.question)
	answers := int(be.Uint16(msg[6:]))
	authorities := int(be.Uint16(msg[8:]))
	additional := int(be.Uint16(msg[10:]))

	for left := answers + authorities + additional; left > 0; left-- {
		fixed, _ := nameEnd(msg, at)
		if fixed < 0 || fixed+10 > len(msg) {
			return false
		}

		next := fixed + 10 + int(be.Uint16(msg[fixed+8:]))
		if next > len(msg) {
			return false
		}

		if be.Uint16(msg[fixed:]) == typeOPT {
			isSecond := q.edns
			hasName := msg[at] != 0
			inWrongSection := left > additional
			q.badEDNS = q.badEDNS || isSecond || hasName || inWrongSection

			q.readOPT(msg[fixed:next])
		}

		at = next
	}

	return questions == 1 || at == len(msg)
}

func (q *query) readQuestion(msg []byte) bool {
	end, compressed := nameEnd(msg, headerSize)
	if end < 0 || compressed || end+4 > len(msg) {
		return false
	}

	q.question = msg[headerSize : end+4]
	q.qtype = be.Uint16(msg[end:])
	q.class = be.Uint16(msg[end+2:])

	return true
}

// nameEnd returns the offset after the name that begins at start, or -1 if it is malformed. It follows no pointer.
func nameEnd(msg []byte, start int) (end int, compressed bool) {
	for at := start; at < len(msg) && at-start < maxName; at += 1 + int(msg[at]) {
		switch length := msg[at]; {
		case length == 0:
			return at + 1, false
		case length >= 0xc0:
			return at + 2, true
		case length > 63:
			return -1, false
		}
	}

	return -1, false
}

// readOPT reads an OPT record from its type on.
func (q *query) readOPT(record []byte) {
	q.edns = true
	q.size = int(be.Uint16(record[2:]))
	q.version = record[5]
	q.dnssecOK = be.Uint16(record[6:])&flagDNSSECOK != 0

	for options := record[10:]; len(options) > 0 && q.version == 0; {
		if len(options) < 4 || 4+int(be.Uint16(options[2:])) > len(options) {
			q.badEDNS = true
			return
		}

		end := 4 + int(be.Uint16(options[2:]))
		if be.Uint16(options) == optionSubnet && !q.readSubnet(options[4:end]) {
			q.badEDNS = true
		}

		options = options[end:]
	}
}

// readSubnet reads a Client Subnet option, and reports whether it is valid by RFC 7871, Section 6.
func (q *query) readSubnet(data []byte) bool {
	if len(data) < 4 || q.subnet.IsValid() || data[3] != 0 || len(data)-4 != (int(data[2])+7)/8 {
		return false
	}

	var bytes [16]byte
	copy(bytes[:], data[4:])

	bits := int(data[2])
	switch be.Uint16(data) {
	case 1:
		q.subnet = netip.PrefixFrom(netip.AddrFrom4([4]byte(bytes[:4])), bits)
	case 2:
		q.subnet = netip.PrefixFrom(netip.AddrFrom16(bytes), bits)
	}

	return q.subnet.IsValid() && q.subnet == q.subnet.Masked()
}
