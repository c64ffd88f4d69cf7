package discovery

import (
	"cmp"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
)

// Only a server with a place is checked. So a dead one must give up its place before we know
// whether the next one lives.
const (
	deadAfter    = 10 * time.Second // of failed checks; then a server gives up its place
	drainedAfter = time.Minute      // of weight 0; likewise, although it passes its checks
	retryAfter   = time.Minute      // until a server that has failed gets another try, while some server works
)

// A claim is a server's right to one of the places of max. A lower one wins.
type claim int

const (
	keeps      claim = iota // it has a place, and is neither dead nor drained
	pauses                  // it has a place, and has had weight 0 for a short time
	waits                   // it has none, and may be alive
	drained                 // it has a place, and weight 0
	dead                    // it has a place
	deadAndOut              // the same, and the registry agrees
	hopeless                // it has no place, and has weight 0 or has just failed
)

// findings are what our checks have shown of the listed servers. The zero value knows nothing, and moves no place.
type findings struct {
	now     time.Time
	up      map[key]bool
	drained map[key]time.Time // since when each server with a place has weight 0
	outages map[key]outage    // the last of each server that has not passed its checks since
}

// An outage is when a server was first and last seen down, while it had a place.
type outage struct {
	first, last time.Time
	over        bool // it has lost that place
}

// note returns the findings after another look at the checks.
func (f findings) note(now time.Time, servers []Server, health Health) findings {
	next := findings{now: now, up: map[key]bool{}, drained: map[key]time.Time{}, outages: map[key]outage{}}
	for i := range servers {
		s := &servers[i]
		if s.Refused == "" && s.Drained() {
			next.drained[keyOf(s)] = cmp.Or(f.drained[keyOf(s)], now)
		}

		o, failed := f.outages[keyOf(s)]
		switch h := health(s.Endpoint()); {
		case s.Refused != "" && failed:
			o.over = true
			next.outages[keyOf(s)] = o
		case s.Refused != "":
		case h == pool.Up:
			next.up[keyOf(s)] = true
		case h == pool.Down && failed && !o.over:
			next.outages[keyOf(s)] = outage{first: o.first, last: now}
		case h == pool.Down:
			next.outages[keyOf(s)] = outage{first: now, last: now}
		}
	}

	return next
}

// claimOf returns the claim of s. serving says whether any server with a weight passes its checks.
func (f findings) claimOf(s *Server, hasPlace, serving bool) claim {
	o, failed := f.outages[keyOf(s)]
	awaitsRetry := failed && serving && f.now.Sub(o.last) < retryAfter
	switch {
	case !hasPlace && (s.Drained() || awaitsRetry):
		return hopeless
	case !hasPlace:
		return waits
	case s.Drained() && failed:
		return deadAndOut
	case s.Drained() && f.now.Sub(cmp.Or(f.drained[keyOf(s)], f.now)) < drainedAfter:
		return pauses
	case s.Drained():
		return drained
	case failed && f.now.Sub(o.first) >= deadAfter:
		return dead
	}

	return keeps
}

// beyond returns the servers that get none of the places. Among equals, the earlier server wins.
func (f findings) beyond(places int, servers []*Server, hasPlace map[key]bool) (refused []*Server) {
	if len(servers) <= places {
		return nil
	}

	type bid struct {
		*Server
		claim  claim
		failed time.Time // servers that wait take turns
	}

	serving := slices.ContainsFunc(servers, func(s *Server) bool { return f.up[keyOf(s)] && !s.Drained() })
	bids := make([]bid, len(servers))
	for i, s := range servers {
		bids[i] = (bid{Server: s, claim: f.claimOf(s, hasPlace[keyOf(s)], serving)})
		if bids[i].claim == waits {
			bids[i].failed = f.outages[keyOf(s)].last
		}
	}

	slices.SortStableFunc(bids, func(a, b bid) int {
		return cmp.Or(cmp.Compare(a.claim, b.claim), a.failed.Compare(b.failed), rankOf(a.Server)-rankOf(b.Server))
	})

	// Drained servers serve while no other does. So each stays beside its replacement until one of those works.
	standIns := 0
	for i, b := range bids {
		switch {
		case i < places && (b.claim == keeps || b.claim == waits) && !serving:
			standIns++
		case i < places:
		case (b.claim == pauses || b.claim == drained) && standIns > 0:
			standIns--
		default:
			refused = append(refused, b.Server)
		}
	}

	return refused
}
