package slots

import (
	"cmp"
	"slices"
	"time"
)

const (
	// grace is how long a connection must be idle before its eviction. Until then a request is likely on its way.
	grace = time.Second

	rankingLifetime = 2 * grace
	rankingShare    = 16 // a ranking is renewed once one in this many of its connections is gone
)

// A ranking is a snapshot of the idle connections, in the order of eviction. Only a full Limiter makes one, so requests
// keep no list in order.
type ranking struct {
	at         time.Time
	candidates []candidate
	budget     int            // connections that may still go before it is renewed
	heaviest   uint64         // the source with the most connections, busy ones included
	spared     map[uint64]int // by source: candidates whose response is still on its way
}

type candidate struct {
	slot      *Slot
	source    uint64
	idleSince int64         // as in the slot
	idleFor   time.Duration // when it was ranked
	weight    int           // the idle connections that its source has left when its turn comes
}

// rank puts the source with the most idle connections first, and among equals the longest idle. Busy connections add no
// weight, as a CDN has many.
func rank(open map[*Slot]bool, now time.Time) ranking {
	r := ranking{at: now, spared: map[uint64]int{}}
	idle := map[uint64]int{}

	all := map[uint64]int{}
	for s := range open {
		c := candidate{slot: s, source: s.source.Load(), idleSince: s.idleSince.Load()}
		all[c.source]++
		if all[c.source] > all[r.heaviest] {
			r.heaviest = c.source
		}

		if !s.busy() {
			c.idleFor = now.Sub(s.acquired) - time.Duration(c.idleSince)
			r.candidates = append(r.candidates, c)
		}
	}

	slices.SortFunc(r.candidates, func(a, b candidate) int { return cmp.Compare(a.idleFor, b.idleFor) })
	for i, c := range r.candidates {
		idle[c.source]++
		r.candidates[i].weight = idle[c.source]
	}

	slices.SortFunc(r.candidates, func(a, b candidate) int {
		return cmp.Or(b.weight-a.weight, cmp.Compare(b.idleFor, a.idleFor))
	})
	r.budget = 1 + len(r.candidates)/rankingShare
	return r
}

func (r *ranking) spent() bool { return r.budget == 0 || len(r.candidates) == 0 }

// rankInterval is the least time between two rankings. It bounds their share of the CPU.
func (l *Limiter) rankInterval() time.Duration {
	return max(10*time.Millisecond, time.Duration(len(l.open))*5*time.Microsecond)
}

// nextVictim returns the connection to evict, or nil if there is none yet. A candidate within its grace holds up the
// lighter ones, until it gets a request or the grace ends.
func (l *Limiter) nextVictim(now time.Time) *Slot {
	r := &l.ranking
	if age := now.Sub(r.at); age > rankingLifetime || r.spent() && age >= l.rankInterval() {
		*r = rank(l.open, now)
	}

	for ; !r.spent(); r.candidates = r.candidates[1:] {
		switch c := r.candidates[0]; {
		case !l.open[c.slot]:
			r.budget--
		case c.slot.busy(), c.slot.idleSince.Load() != c.idleSince, c.slot.source.Load() != c.source:
		case c.idleFor+now.Sub(r.at) < grace:
			return nil
		case r.spared[c.source] < (l.limit+1)/2 && c.slot.conn.Sending(): // or a client that never reads could keep all slots
			r.spared[c.source]++
		default:
			r.budget--
			r.candidates = r.candidates[1:]
			return c.slot
		}
	}

	return nil
}
