package upstream

import (
	"math"
	"math/rand/v2"

	"github.com/cespare/xxhash/v2"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// schedule picks one of the servers, which all have a share above 0.
func (p *Pool) schedule(servers []*Server, key string) *Server {
	switch scheduler := p.Config().Scheduler; {
	case len(servers) == 1 || scheduler == model.First:
		return servers[0]
	case scheduler == model.Random:
		return weightedRandom(servers)
	case scheduler == model.LeastActive:
		return roundRobin(leastActive(servers))
	case scheduler == model.ConsistentHash && key != "":
		return rendezvous(servers, key)
	}

	return roundRobin(servers)
}

// roundRobin is smooth weighted round robin: the weights 5, 1 and 1 give a a b a c a a.
func roundRobin(servers []*Server) *Server {
	best := servers[0]
	total := int64(0)
	for _, s := range servers {
		s.credit += s.share
		total += s.share
		if s.credit > best.credit {
			best = s
		}
	}

	best.credit -= total
	return best
}

func weightedRandom(servers []*Server) *Server {
	var total int64
	for _, s := range servers {
		total += s.share
	}

	i := 0
	for n := rand.N(total); n >= servers[i].share; i++ {
		n -= servers[i].share
	}

	return servers[i]
}

// leastActive returns the servers with the fewest requests for their weight. It overwrites its argument.
func leastActive(servers []*Server) []*Server {
	least := servers[:1]
	for _, s := range servers[1:] {
		mine := int64(s.active) * least[0].share
		best := int64(least[0].active) * s.share
		switch {
		case mine < best:
			least = append(least[:0], s)
		case mine == best:
			least = append(least, s)
		}
	}

	return least
}

// rendezvous is weighted rendezvous hashing. A server's score depends only on the key, its address
// and its weight. So all nodes agree, and a change of one server moves keys only to or from that
// server.
func rendezvous(servers []*Server, key string) *Server {
	hash := xxhash.Sum64String(key)
	best := servers[0]
	highest := 0.0
	for _, s := range servers {
		uniform := (float64(mix(hash^s.seed)>>12) + 0.5) / (1 << 52)
		if score := float64(s.share) / -math.Log(uniform); score > highest {
			best = s
			highest = score
		}
	}

	return best
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
