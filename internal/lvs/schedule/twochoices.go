package schedule

import "math/rand/v2"

// twoChoices implements twos: it draws two servers at random, in proportion to their weights, and picks the less loaded
// one (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", 2001). Debian's kernel 6.1 lacks it, so
// the model follows the algorithm as published for ip_vs, and not a recording.
type twoChoices struct{ random func() uint32 }

func (t twoChoices) Pick(servers []Server, _ Packet) (int, bool) {
	return TwoChoices(servers, t.random(), t.random())
}
func (twoChoices) Changed(_, _ []Server) {}

func newTwoChoices() twoChoices { return twoChoices{random: rand.Uint32} }

// TwoChoices returns the server that the twos scheduler picks. Each of the two random numbers draws
// one server. The second server wins only if its load, counted as for wlc, is lower in relation to
// its weight.
func TwoChoices(servers []Server, first, second uint32) (index int, ok bool) {
	var total uint64
	for _, s := range servers {
		if s.usable() {
			total += uint64(s.Weight)
		}
	}

	if total == 0 {
		return 0, false
	}

	i := drawn(servers, total, first)
	j := drawn(servers, total, second)
	a, b := servers[i], servers[j]
	if overhead(b)*uint64(a.Weight) < overhead(a)*uint64(b.Weight) {
		return j, true
	}

	return i, true
}

// drawn maps a random number to a usable server, in proportion to its weight. As in ip_vs, the range is 0 to total
// inclusive, so the first server is drawn slightly more often.
func drawn(servers []Server, total uint64, random uint32) int {
	// ((total+1) * random) >> 32, computed in two parts because total may exceed 32 bits.
	n := total + 1
	share := n>>32*uint64(random) + (n & 0xffffffff * uint64(random) >> 32)
	last := 0
	for i, s := range servers {
		if !s.usable() {
			continue
		}

		last = i
		if share <= uint64(s.Weight) {
			break
		}

		share -= uint64(s.Weight)
	}

	return last
}
