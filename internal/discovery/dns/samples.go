package dns

import (
	"maps"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/discovery"
)

const (
	// leastSwaps is how many answers must swap a server for an earlier one. A rollback does that once.
	leastSwaps = 2
	// window is how many answers without such a swap show that the list is whole. It is also how
	// often a server must have missed its turn, which happens by chance once in 22,000 times.
	window     = 10
	mostMisses = 200 // answers; the bound for a name whose addresses are new each time
)

// samples adds up the answers of a name server that sends only some records each time. Route 53
// sends eight, also by TCP, and a cache passes on the part that it got by UDP. Such answers keep
// their length, while servers drop out and come back.
type samples struct {
	seen     map[netip.AddrPort]sighting
	answers  int       // so far, without the answers that a cache has repeated
	length   int       // of the last answer
	expires  time.Time // its TTL
	swaps    int
	lastSwap int // the number of that answer
}

type sighting struct {
	server discovery.Server
	answer int // the last that had it
}

// complete returns the listing, and adds the servers of recent answers if those were samples.
func (s *samples) complete(l discovery.Listing, now time.Time, ttl time.Duration) discovery.Listing {
	if s.seen == nil || len(l.Servers) == 0 || len(s.seen)+len(l.Servers) > discovery.MaxListed {
		*s = samples{seen: map[netip.AddrPort]sighting{}}
	}

	s.count(l.Servers, now, ttl)

	misses := window
	l.Sampled = s.swaps >= leastSwaps
	if l.Sampled {
		misses = min(window*len(s.seen)/len(l.Servers), mostMisses)
	}

	maps.DeleteFunc(s.seen, func(_ netip.AddrPort, e sighting) bool { return s.answers-e.answer >= misses })
	for _, e := range s.seen {
		if l.Sampled && e.answer < s.answers {
			l.Servers = append(l.Servers, e.server)
		}
	}

	return l
}

// count records an answer.
func (s *samples) count(servers []discovery.Server, now time.Time, ttl time.Duration) {
	sameLength := len(servers) == s.length
	added := false
	returned := false
	for i := range servers {
		e, known := s.seen[servers[i].Endpoint()]
		added = added || e.answer < s.answers
		returned = returned || known && e.answer < s.answers
	}

	if added || !sameLength || !now.Before(s.expires) {
		s.answers++
		s.length = len(servers)
		s.expires = now.Add(ttl)
	}

	if sameLength && returned {
		s.swaps++
		s.lastSwap = s.answers
	} else if s.answers-s.lastSwap >= window {
		s.swaps = 0
	}

	for _, server := range servers {
		s.seen[server.Endpoint()] = sighting{server, s.answers}
	}
}
