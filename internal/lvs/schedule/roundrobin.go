package schedule

import "net/netip"

// Head is the position before the first server of a list, where a round robin begins.
const Head = -1

// Follow translates an index (at) in the old server list (before) to the same server's index in the
// new list (after). If that server is gone, it uses the nearest earlier server that remains, or
// returns Head. The lists hold keys that identify the servers. This is how ip_vs moves rr's pointer
// when servers are added or deleted.
func Follow[K comparable](at int, before, after []K) int {
	index := make(map[K]int, len(after))
	for i, k := range after {
		index[k] = i
	}

	for ; at > Head; at-- {
		if i, ok := index[before[at]]; ok {
			return i
		}
	}

	return Head
}

// roundRobin is rr: the next usable server of the list after the one picked last. Weights do not matter
// unless they are 0.
type roundRobin struct {
	last int // position of the server picked last, or Head
}

func newRoundRobin() *roundRobin { return &roundRobin{last: Head} }

// Pick looks at each server once, ending with the one picked last.
func (r *roundRobin) Pick(servers []Server, _ Packet) (int, bool) {
	for step := 1; step <= len(servers); step++ {
		i := (r.last + step) % len(servers)
		if servers[i].usable() {
			r.last = i
			return i, true
		}
	}

	return 0, false
}

// Changed keeps the round robin's position on the server picked last when the server list changes. If that server was
// deleted, the position moves to the one before it, so that the deleted server's successor is picked next.
func (r *roundRobin) Changed(before, after []Server) {
	r.last = Follow(r.last, addresses(before), addresses(after))
}

func addresses(servers []Server) []netip.AddrPort {
	addrs := make([]netip.AddrPort, 0, len(servers))
	for _, s := range servers {
		addrs = append(addrs, s.Addr)
	}
	return addrs
}
