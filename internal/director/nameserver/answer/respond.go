package answer

import (
	"net/netip"
	"time"
)

// A Request is a message, and all else that its response depends on.
type Request struct {
	Message []byte
	From    netip.Addr
	TCP     bool
	Health  Health
	Random  uint32        // decides among weights, and which limited responses slip
	Limiter *Limiter      // applies to UDP; may be nil
	Now     time.Duration // of a monotonic clock, for the Limiter
}

// An Outcome says what became of a request.
type Outcome int

// The outcomes. Malformed and Dropped have no response.
const (
	Answered  Outcome = iota
	Empty             // the name has no record of this type
	NoName            // NXDOMAIN
	Refused           // also FORMERR, NOTIMP and BADVERS
	Truncated         // too large for UDP
	Slipped           // over the rate limit, and sent to TCP
	Dropped           // over the rate limit
	Malformed
	Outcomes // their number
)

func (o Outcome) String() string {
	return [Outcomes]string{"answered", "empty", "nxdomain", "refused", "truncated", "slipped", "dropped", "malformed"}[o]
}

// The response codes.
const (
	codeFormat         = 1
	codeNoName         = 3
	codeNotImplemented = 4
	codeRefused        = 5
	codeBadVersion     = 16
)

// The sizes of a response by UDP, without EDNS and with it. The larger one fits IPv6's smallest MTU.
const (
	plainSize = 512
	ednsSize  = 1232
)

// Respond returns the response to a request, or nil if there is none. It overwrites buffer, and grows it if necessary.
func (z *Zone) Respond(buffer []byte, r *Request) ([]byte, Outcome) {
	var q query
	if !q.parse(r.Message) {
		return nil, Malformed
	}

	found := (*node)(nil)
	apex := -1
	if q.question != nil {
		found, apex = z.find(q.name())
	}

	out := response{flags: flagResponse | q.flags&flagsCopied, code: refusal(&q, apex >= 0)}
	out.wire = append(append(buffer[:0], r.Message[:headerSize]...), q.question...)
	outcome := Refused

	if out.code == 0 {
		out.flags |= flagAuthoritative
	}

	if !r.TCP && !r.Limiter.Allow(r.From, found != nil && out.code == 0, r.Now) {
		if r.Random&1 == 0 {
			return nil, Dropped
		}
		return out.truncate(&q), Slipped
	}

	if out.code == 0 {
		outcome = z.fill(&out, &q, r, found, apex)
	}

	wire := out.finish(&q)
	if !r.TCP && len(wire) > min(max(q.size, plainSize), ednsSize) {
		return out.truncate(&q), Truncated
	}

	return wire, outcome
}

// refusal returns the response code for a query that gets no data, or 0.
func refusal(q *query, inZone bool) uint16 {
	switch opcode := q.flags & maskOpcode; {
	case q.badEDNS:
		return codeFormat
	case q.version != 0:
		return codeBadVersion
	case opcode == opcodeNotify || opcode == opcodeUpdate:
		return codeRefused
	case opcode != 0:
		return codeNotImplemented
	case q.question == nil:
		return codeFormat
	case !inZone || q.class != classIN || q.qtype == typeAXFR || q.qtype == typeIXFR:
		return codeRefused
	}

	return 0
}

// fill adds the records for a name in the zone. found is nil if the name does not exist.
func (z *Zone) fill(out *response, q *query, r *Request, found *node, apex int) Outcome {
	switch {
	case found == nil:
		out.code = codeNoName
	case apex == 0 && (q.qtype == typeSOA || q.qtype == typeANY):
		out.wire = append(be.AppendUint16(out.wire, toQuestion), z.soa...)
		out.answers = 1
	case apex == 0 && q.qtype == typeNS:
		out.add(z.ns)
	case q.qtype == typeA:
		z.addAddresses(out, q, r, found, ipv4)
	case q.qtype == typeAAAA:
		z.addAddresses(out, q, r, found, ipv6)
	case q.qtype == typeANY: // one set of records is enough: RFC 8482, Section 4.1
		z.addAddresses(out, q, r, found, ipv4)
		if out.answers == 0 {
			z.addAddresses(out, q, r, found, ipv6)
		}
	}

	if out.answers > 0 {
		return Answered
	}

	// Resolvers cache an empty answer only if it has the SOA record (RFC 2308, Section 5).
	out.wire = append(be.AppendUint16(out.wire, uint16(toQuestion+apex)), z.soa...)
	out.authority = 1

	if found == nil {
		return NoName
	}

	return Empty
}

func (z *Zone) addAddresses(out *response, q *query, r *Request, found *node, family int) {
	if found.name == nil {
		out.add(found.fixed[family])
		return
	}

	client := q.subnet
	hasSubnet := q.subnet.Bits() > 0 // a length of 0 asks us not to use the client's address
	if !hasSubnet {
		client = netip.PrefixFrom(r.From, r.From.BitLen())
	}

	sites, scope := z.choose(found.name, family, client, r)
	if hasSubnet {
		out.scope = scope
	}

	for _, s := range found.name.Sites {
		if sites.Has(s.Site) {
			out.add(z.sites[s.Site][family])
		}
	}
}
