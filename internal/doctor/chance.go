package doctor

import "math"

// unusual is the chance below which a service's failures are not its usual ones.
const unusual = 1e-5

// A past counts a service's older samples. Some clients always fail: they lose their network, or their patience.
type past struct {
	served, failed int
	pending        int // failures since the last served sample; a long run of them is a fault, and not usual
}

func (p past) with(v sample) past {
	switch {
	case v.outcome == served:
		return past{served: p.served + 1, failed: p.failed + min(p.pending, leastFailures)}
	case v.failed():
		p.pending++
	}

	return p
}

// background returns a generous estimate of the share of connections that fail: twice what was seen, and 5 % if
// nothing was seen.
func (p past) background() float64 {
	const least, most = 0.01, 0.25
	return min(max(float64(2*p.failed+1)/float64(p.served+p.failed+20), least), most)
}

// chanceOfFailures returns the probability that at least some of all connections fail, if each does so at a rate.
func chanceOfFailures(some, all int, rate float64) (chance float64) {
	for k := some; k <= all; k++ {
		chance += math.Exp(logChoices(all, k) + float64(k)*math.Log(rate) + float64(all-k)*math.Log1p(-rate))
	}
	return chance
}

// chanceBeside returns the probability that s gets so many of the suspects of both shares, or more, if they fall at
// random. This is Fisher's exact test.
func (s share) chanceBeside(other share) (chance float64) {
	suspects := s.suspects + other.suspects
	ways := logChoices(s.all+other.all, suspects)
	for mine := s.suspects; mine <= min(suspects, s.all); mine++ {
		chance += math.Exp(logChoices(s.all, mine) + logChoices(other.all, suspects-mine) - ways)
	}

	return chance
}

// logChoices returns the logarithm of the number of ways to choose k of n.
func logChoices(n, k int) float64 {
	logFactorial := func(n int) float64 {
		log, _ := math.Lgamma(float64(n + 1))
		return log
	}
	return logFactorial(n) - logFactorial(k) - logFactorial(n-k)
}
