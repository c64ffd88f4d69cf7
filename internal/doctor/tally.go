package doctor

import (
	"net/netip"
	"slices"
	"time"
)

const (
	leastFailures = 3               // of a finding
	manyFailures  = 10              // from which new clients count like regular ones
	leastSpan     = 3 * time.Second // between the first and the last failure, so that one burst is no finding
	waitingSpan   = 6 * time.Second // the same for clients that still wait, because a slow answer is an answer
)

// A tally sums up sampled connections, from the first that has failed.
type tally struct {
	failures []sample // oldest first
	served   []sample
	regular  int // failures of regular clients
	since    int // served connections since the last failure
}

// tallyOf sums up samples, oldest first. Some failures don't count while other connections are served: a waiting
// connection may be a long poll, and a denied request may be a dead link. If the client is new, an unfinished
// handshake may be forged, and a connection that ends early may be a scan.
func tallyOf(samples []sample) (t tally) {
	lastServed := -1
	for i, v := range samples {
		if v.outcome == served {
			lastServed = i
		}
	}

	for i, v := range samples {
		mayBeNoise := (v.outcome == unfinished || v.outcome == closedEmpty || v.mayBeProvoked()) && !v.regular
		nearServed := lastServed >= 0 && v.Began.Sub(samples[lastServed].Began) < 2*answerTime
		switch {
		case v.outcome == served && len(t.failures) > 0:
			t.served = append(t.served, v)
			t.since++
		case !v.failed(), (v.outcome == waiting || v.outcome == denied) && i < lastServed && !v.standsOut:
		case mayBeNoise && nearServed:
		default:
			t.failures = append(t.failures, v)
			t.since = 0
			if v.regular {
				t.regular++
			}
		}
	}

	return t
}

// failing reports whether enough connections fail for a finding: all of the latest, a fifth of the regular clients'
// connections, or a quarter of many. They must also be more than the service usually has.
func (t *tally) failing() bool {
	if !t.suggestsFault() {
		return false
	}

	failed, served := len(t.failures), len(t.served)
	span := t.failures[failed-1].Began.Sub(t.failures[0].Began)
	if span < leastSpan || span < waitingSpan && t.all(func(v sample) bool { return v.outcome == waiting }) {
		return false
	}

	if chanceOfFailures(failed, failed+served, t.failures[0].background) >= unusual {
		return false
	}

	fifthOfRegulars := t.regular >= leastFailures && 4*t.regular >= served
	quarterOfMany := failed >= manyFailures && 3*failed >= served
	return served == 0 || fifthOfRegulars || quarterOfMany
}

// suggestsFault reports whether several connections have failed lately, and not by their client's own doing.
func (t *tally) suggestsFault() bool {
	return len(t.failures) >= leastFailures && !t.recovered() && !t.isClientsOwnDoing()
}

// outnumbers reports whether more connections fail than a usual share explains. It takes less than failing does.
func (t *tally) outnumbers(usual float64) bool {
	return t.suggestsFault() && chanceOfFailures(len(t.failures), len(t.failures)+len(t.served), usual) < often
}

func (t *tally) all(is func(sample) bool) bool {
	return !slices.ContainsFunc(t.failures, func(v sample) bool { return !is(v) })
}

func (t *tally) fromOneClient() bool {
	return t.all(func(v sample) bool { return v.Client.Addr() == t.failures[0].Client.Addr() })
}

// fromFewStrangers reports whether the failures prove nothing: their clients were never served, and are so few that
// they may be scanners. It takes more clients if a healthy server would fail them like this.
//
// A scraper that runs into a rate limit is served now and then. But if all of several clients fail, they are more
// likely proxies in front of the site.
func (t *tally) fromFewStrangers() bool {
	const fewScanners = 4
	clients := clientsAmong(t.failures, sample.failed)
	scan := t.regular == 0 && (clients == 1 || t.all(sample.mayBeProvoked))
	scrape := len(t.served) > 0 && t.all(sample.mayBeLimited) && (clients == 1 || t.sparesAClient())

	return clients <= fewScanners && (scan || scrape)
}

// sparesAClient reports whether a client was served and has never failed.
func (t *tally) sparesAClient() bool {
	failing := map[netip.Addr]bool{}
	for _, v := range t.failures {
		failing[v.Client.Addr()] = true
	}

	return slices.ContainsFunc(t.served, func(v sample) bool { return !failing[v.Client.Addr()] })
}

// isClientsOwnDoing reports whether only one client fails, and asks for what it can't have, or is a
// stranger or a scanner among clients that are served.
func (t *tally) isClientsOwnDoing() bool {
	if !t.fromOneClient() {
		return false
	}

	client := t.failures[0].Client.Addr()
	othersServed := slices.ContainsFunc(t.served, func(v sample) bool { return v.Client.Addr() != client })
	return t.all(func(v sample) bool { return v.outcome == denied }) ||
		othersServed && (t.regular == 0 || t.all(sample.mayBeProvoked))
}

// recovered reports whether far more connections in a row were served than between two failures. A stall shows late, so
// these must have begun over a longer time than that takes.
func (t *tally) recovered() bool {
	between := len(t.served) - t.since
	last := t.failures[len(t.failures)-1]
	if t.since < leastFailures+8*between/len(t.failures) {
		return false
	}

	endsAtOnce := between == 0 && !last.standsOut // a client that will fall silent looks served at first
	return endsAtOnce || t.served[len(t.served)-1].Began.Sub(last.Began) > 2*answerTime
}

// commonest returns the failures that have the most frequent outcome.
func (t *tally) commonest() []sample {
	byOutcome := map[outcome][]sample{}
	best := undecided
	for _, v := range t.failures {
		byOutcome[v.outcome] = append(byOutcome[v.outcome], v)
		if len(byOutcome[v.outcome]) >= len(byOutcome[best]) {
			best = v.outcome
		}
	}

	return byOutcome[best]
}

// onlyClient returns the client that has all failures and no served connection, if other clients are served.
func (t *tally) onlyClient() (netip.Addr, bool) {
	client := t.failures[0].Client.Addr()
	isOther := func(v sample) bool { return v.Client.Addr() != client }
	isSame := func(v sample) bool { return !isOther(v) }
	return client, t.regular > 0 && len(t.served) >= leastFailures && !slices.ContainsFunc(t.failures, isOther) && !slices.ContainsFunc(t.served, isSame)
}
