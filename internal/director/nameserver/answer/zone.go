// Package answer turns DNS queries into the responses of a zone whose names lead to sites. It has
// no sockets and no clock, and allocates nothing for a query.
package answer

import (
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
)

const (
	// nameServerTTL is the TTL of the NS records and their addresses, in seconds. They don't depend on health.
	nameServerTTL = 3600
	// toQuestion is a compression pointer to the question's name, so each answer has the case that was asked.
	toQuestion = 0xc000 | headerSize
)

// The address families, as indexes.
const (
	ipv4 = iota
	ipv6
)

func familyOf(a netip.Addr) int {
	if a.Is4() {
		return ipv4
	}
	return ipv6
}

// A Zone holds a zone's records, ready to be sent. It is immutable.
type Zone struct {
	apex     string           // in wire format and lower case, as all names here
	nodes    map[string]*node // every name that exists
	soa      []byte           // the record after its owner's name
	ns       records
	sites    [][2]records // by site and family
	networks networks
}

// A node is a name that exists. One that only lies on the way to another name has nothing set.
type node struct {
	name  *zoneconf.ZoneName
	fixed [2]records // the addresses of a name server, by family
}

// records is a set of records in wire format, whose owner is the question's name.
type records struct {
	wire  []byte
	count int
}

func (r *records) add(rtype uint16, ttl uint32, data []byte) {
	r.wire = appendRecord(be.AppendUint16(r.wire, toQuestion), rtype, ttl, data)
	r.count++
}

// appendRecord appends what follows a record's owner.
func appendRecord(out []byte, rtype uint16, ttl uint32, data []byte) []byte {
	out = be.AppendUint32(be.AppendUint16(be.AppendUint16(out, rtype), classIN), ttl)
	return append(be.AppendUint16(out, uint16(len(data))), data...)
}

func addressRecords(addresses []netip.Addr, ttl uint32) (sets [2]records) {
	for _, a := range addresses {
		sets[familyOf(a)].add([2]uint16{typeA, typeAAAA}[familyOf(a)], ttl, a.AsSlice())
	}
	return sets
}

func wireName(name string) (wire []byte) {
	for label := range strings.SplitSeq(name, ".") {
		wire = append(append(wire, byte(len(label))), label...)
	}
	return append(wire, 0)
}

// New compiles a zone that package config has checked.
func New(c *zoneconf.Zone) *Zone {
	ttl := uint32(c.TTL / time.Second)
	z := &Zone{apex: string(wireName(c.Name)), nodes: map[string]*node{}, networks: newNetworks(c.Sites)}
	z.add(c.Name)

	soa := append(wireName(c.NameServers[0].Name), wireName("hostmaster."+c.Name)...)

	// Without transfers nothing reads the serial and the three timers. The last number is the TTL of empty answers.
	for _, n := range []uint32{1, 7200, 900, 1209600, ttl} {
		soa = be.AppendUint32(soa, n)
	}

	z.soa = appendRecord(nil, typeSOA, ttl, soa)

	for _, server := range c.NameServers {
		z.ns.add(typeNS, nameServerTTL, wireName(server.Name))
		if c.Contains(server.Name) {
			z.add(server.Name).fixed = addressRecords(server.Addresses, nameServerTTL)
		}
	}

	for _, s := range c.Sites {
		z.sites = append(z.sites, addressRecords(s.Addresses, ttl))
	}

	for _, n := range c.Names {
		z.add(n.Name).name = n
	}

	return z
}

// add returns the node of a name in the zone. It also creates the names between that and the apex,
// because NXDOMAIN for one of them would deny all below it (RFC 8020).
func (z *Zone) add(name string) *node {
	wire := string(wireName(name))
	for rest := wire; len(rest) >= len(z.apex); rest = rest[1+rest[0]:] {
		if z.nodes[rest] == nil {
			z.nodes[rest] = &node{}
		}
	}

	return z.nodes[wire]
}

// find returns the node of a name, or nil, and the offset of the apex in the name. That is -1 for a
// name outside the zone.
func (z *Zone) find(name []byte) (found *node, apex int) {
	var buffer [maxName]byte
	lower := buffer[:len(name)]
	for i, c := range name {
		if 'A' <= c && c <= 'Z' { // a label's length is less than 'A'
			c += 'a' - 'A'
		}
		lower[i] = c
	}

	for len(lower)-apex > len(z.apex) {
		apex += 1 + int(lower[apex])
	}

	if string(lower[apex:]) != z.apex {
		return nil, -1
	}

	return z.nodes[string(lower)], apex
}
