package schedule

// The schedulers of this file compare the cost of the usable servers, and take the first of the cheapest in
// list order. They keep no state. Costs are exact for up to 2^24 connections on a server; in ip_vs they
// overflow from 2^23 active connections on.

// overhead returns a server's load for lc and wlc. An active connection counts as much as 256 inactive ones.
func overhead(s Server) uint64 { return uint64(s.Active)<<8 + uint64(s.Inactive) }

// expectedDelay returns a server's load for sed and nq: its active connections plus the new one.
func expectedDelay(s Server) uint64 { return uint64(s.Active) + 1 }

// cheapest returns the first usable server with the lowest load per weight. It compares ratios by cross
// multiplication to avoid rounding: a/x < b/y when a*y < b*x.
func cheapest(servers []Server, load func(Server) uint64, weight func(Server) uint64) (index int, ok bool) {
	for i, s := range servers {
		if !s.usable() {
			continue
		}

		best := servers[index]
		if !ok || load(s)*weight(best) < load(best)*weight(s) {
			index = i
			ok = true
		}
	}

	return index, ok
}

func byWeight(s Server) uint64  { return uint64(s.Weight) }
func equalWeight(Server) uint64 { return 1 }

// leastConnection is the scheduler lc. It picks the server with the lowest connection overhead, ignoring
// weights.
type leastConnection struct{}

func (leastConnection) Pick(servers []Server, _ Packet) (int, bool) {
	return cheapest(servers, overhead, equalWeight)
}
func (leastConnection) Changed(_, _ []Server) {}

// weightedLeastConnection is the scheduler wlc. It picks the server with the lowest connection overhead per
// weight.
type weightedLeastConnection struct{}

func (weightedLeastConnection) Pick(servers []Server, _ Packet) (int, bool) {
	return cheapest(servers, overhead, byWeight)
}
func (weightedLeastConnection) Changed(_, _ []Server) {}

// shortestExpectedDelay is the scheduler sed. It picks the server with the fewest active connections per
// weight, counting the new one.
type shortestExpectedDelay struct{}

func (shortestExpectedDelay) Pick(servers []Server, _ Packet) (int, bool) {
	return cheapest(servers, expectedDelay, byWeight)
}
func (shortestExpectedDelay) Changed(_, _ []Server) {}

// neverQueue is the scheduler nq. It picks the first idle server, and works like sed if there is none.
type neverQueue struct{}

func (neverQueue) Pick(servers []Server, _ Packet) (int, bool) {
	for i, s := range servers {
		if s.usable() && s.Active == 0 {
			return i, true
		}
	}
	return cheapest(servers, expectedDelay, byWeight)
}
func (neverQueue) Changed(_, _ []Server) {}
