package answer

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
)

// networks is a binary trie of the sites' client networks. Its first two branches are the roots of the two families.
type networks []branch

type branch struct {
	next [2]int32 // by the next bit of the address; 0 if there is none
	site Sites    // the site whose network ends here, if any
}

func newNetworks(sites []*zoneconf.Site) networks {
	trie := make(networks, 2)
	for i, s := range sites {
		for _, p := range s.Networks {
			at := int32(familyOf(p.Addr()))
			bytes := bytesOf(p.Addr())
			for depth := range p.Bits() {
				bit := bitOf(&bytes, depth)
				if trie[at].next[bit] == 0 {
					trie[at].next[bit] = int32(len(trie))
					trie = append(trie, branch{})
				}
				at = trie[at].next[bit]
			}

			trie[at].site = only(i)
		}
	}

	return trie
}

// match returns the site among the given ones that has the longest network around a client, or none.
//
// scope is the length of the largest network around the client in which all addresses get the same
// result. A resolver uses the answer for all of them (RFC 7871, Section 7.2.1). It exceeds the
// client's own length if that is too short to decide.
func (trie networks) match(client netip.Prefix, among Sites) (site Sites, scope int) {
	bytes := bytesOf(client.Addr())
	at := &trie[familyOf(client.Addr())]
	for depth := 0; ; depth++ {
		if at.site&among != 0 {
			site = at.site
		}
		if at.next == [2]int32{} {
			return site, depth
		}

		next := at.next[bitOf(&bytes, depth)]
		if next == 0 || depth == client.Bits() {
			return site, depth + 1
		}

		at = &trie[next]
	}
}

// bytesOf returns an address's bytes. The four bytes of an IPv4 address are at the front.
func bytesOf(a netip.Addr) [16]byte {
	bytes := a.As16()
	if a.Is4() {
		copy(bytes[:], bytes[12:])
	}
	return bytes
}

func bitOf(bytes *[16]byte, n int) byte { return bytes[n/8] >> (7 - n%8) & 1 }
