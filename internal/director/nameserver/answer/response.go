package answer

// A response is a message under construction.
type response struct {
	wire               []byte
	flags, code        uint16
	answers, authority int
	scope              int
}

func (out *response) add(set records) {
	out.wire = append(out.wire, set.wire...)
	out.answers += set.count
}

// truncate removes all records, and finishes a response that tells the client to ask by TCP. It is
// no larger than the query.
func (out *response) truncate(q *query) []byte {
	out.wire = out.wire[:headerSize+len(q.question)]
	out.answers = 0
	out.authority = 0
	out.flags |= flagTruncated
	return out.finish(q)
}

// finish completes the header, and returns the message. It has an OPT record if the query has one.
func (out *response) finish(q *query) []byte {
	wire := out.wire
	additional := uint16(0)
	if q.edns {
		wire = out.appendOPT(wire, q)
		additional = 1
	}

	be.PutUint16(wire[2:], out.flags|out.code&0xf)
	be.PutUint16(wire[6:], uint16(out.answers))
	be.PutUint16(wire[8:], uint16(out.authority))
	be.PutUint16(wire[10:], additional)

	return wire
}

func (out *response) appendOPT(wire []byte, q *query) []byte {
	var flags uint16
	if q.dnssecOK { // RFC 3225, Section 3
		flags = flagDNSSECOK
	}

	wire = be.AppendUint16(be.AppendUint16(append(wire, 0), typeOPT), ednsSize)
	wire = be.AppendUint16(append(wire, byte(out.code>>4), 0), flags)
	if !q.subnet.IsValid() || q.badEDNS {
		return be.AppendUint16(wire, 0)
	}

	bytes := bytesOf(q.subnet.Addr())
	n := (q.subnet.Bits() + 7) / 8
	for _, field := range [...]int{8 + n, optionSubnet, 4 + n, 1 + familyOf(q.subnet.Addr())} { // lengths of record and option
		wire = be.AppendUint16(wire, uint16(field))
	}

	return append(append(wire, byte(q.subnet.Bits()), byte(out.scope)), bytes[:n]...)
}
