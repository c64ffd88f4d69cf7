package agentx

import "fmt"

// An Error is the error field of a response (RFC 2741, Section 6.2.16).
type Error uint16

// The errors that this package sends or explains.
const (
	errNotWritable Error = 17
	errNotOpen     Error = 257
	errContext     Error = 262
	errDuplicate   Error = 263
	errParse       Error = 266
	errProcessing  Error = 268
)

func (e Error) Error() string {
	switch e {
	case errNotOpen:
		return "the master agent has forgotten this session"
	case errDuplicate:
		return "another subagent has registered it"
	}

	return fmt.Sprintf("the master agent answers with AgentX error %d", uint16(e))
}

// maxBulk is the size at which the answer to a GetBulk ends. An SNMP message has at most 64 kB.
const maxBulk = 60_000

type searchRange struct {
	start, end OID
	include    bool
}

// answer returns the payload of the response to a request.
func (m MIB) answer(p *pdu) []byte {
	response := func(e Error, index uint16) encoder {
		return make(encoder, 0, 128).uint32(0).uint16(uint16(e)).uint16(index)
	}
	switch {
	case p.flags&flagContext != 0:
		return response(errContext, 0)
	case p.kind == pduTestSet:
		return response(errNotWritable, 1)
	case p.kind != pduGet && p.kind != pduGetNext && p.kind != pduGetBulk:
		return response(errProcessing, 0)
	}

	d := p.decoder()
	var once, repetitions uint16
	if p.kind == pduGetBulk {
		once, repetitions = d.pair()
	}

	var ranges []searchRange
	for len(d.rest) > 0 {
		var r searchRange
		r.start, r.include = d.oid()
		r.end, _ = d.oid()
		ranges = append(ranges, r)
	}

	if d.err != nil {
		return response(errParse, 0)
	}

	e := response(0, 0)
	switch p.kind {
	case pduGet:
		for _, r := range ranges {
			e = e.variable(&Variable{r.start, m.get(r.start)})
		}
	case pduGetNext:
		e, _ = m.advance(e, ranges)
	case pduGetBulk:
		n := min(int(once), len(ranges))
		e, _ = m.advance(e, ranges[:n])
		for more := true; more && repetitions > 0 && len(e) < maxBulk; repetitions-- {
			e, more = m.advance(e, ranges[n:])
		}
	}

	return e
}

// advance appends the next variable of each range to e, and moves the range past it. It reports
// whether any range had one.
func (m MIB) advance(e encoder, ranges []searchRange) (_ encoder, found bool) {
	for i := range ranges {
		r := &ranges[i]
		v, ok := m.Next(r.start, r.include, r.end)
		if !ok {
			v = Variable{r.start, Value{Type: endOfView}}
		}

		e = e.variable(&v)
		found = found || ok
		r.start = v.Name
		r.include = false
	}

	return e, found
}
