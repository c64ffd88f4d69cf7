package pool

import "time"

// A Guard keeps servers in their pools when most servers of all pools fail at once. The likelier cause is then that the
// director has lost its own uplink.
type Guard struct {
	Percent int           // share of all servers that must fail to trigger the guard; 0 disables it
	Window  time.Duration // failures within this time count as simultaneous
}

// GuardState is what the mass-failure guard (Guard) remembers between evaluations. The zero value is inactive.
type GuardState struct {
	From        time.Time // failures since this time are ignored; zero if the guard is inactive
	RecoveredAt time.Time // when the failures fell below the threshold; zero if they have not
}

// releaseDelay is how long the guard stays active once servers begin to recover. Servers are probed
// at different times, and those probed last must not drop out of the pool because of that.
const releaseDelay = 10 * time.Second

// Active reports whether the mass-failure guard is keeping servers in their pools despite failed health checks.
func (h GuardState) Active() bool { return !h.From.IsZero() }

// An Observation is a real server's health according to its checks.
type Observation struct {
	Alive bool
	Since time.Time // when Alive last changed; zero if it never has
}

// failedSince reports whether the server is down, and went down at or after the given time.
func (o Observation) failedSince(t time.Time) bool {
	return !o.Alive && !o.Since.IsZero() && !o.Since.Before(t)
}

// Evaluate returns the next state of the mass-failure guard, which is active when too many servers
// fail at once. While it is active, Evaluate sets Alive on the servers that failed in that outage,
// so that they stay in their pools.
func (g Guard) Evaluate(now time.Time, previous GuardState, servers []Observation) GuardState {
	if g.Percent <= 0 || len(servers) < 2 {
		return GuardState{}
	}

	next := previous
	if !next.Active() {
		next.From = now.Add(-g.Window)
	}

	failed, before := 0, 0 // before counts the servers that were alive at is.From, or are now
	for _, s := range servers {
		recent := s.failedSince(next.From)
		if s.Alive || recent {
			before++
		}
		if recent {
			failed++
		}
	}

	switch {
	case failed >= 2 && failed*100 >= g.Percent*before:
		next.RecoveredAt = time.Time{}
	case !previous.Active() || failed == 0:
		return GuardState{}
	case next.RecoveredAt.IsZero():
		next.RecoveredAt = now
	case now.Sub(next.RecoveredAt) >= releaseDelay:
		return GuardState{}
	}

	for i, s := range servers {
		if s.failedSince(next.From) {
			servers[i].Alive = true
		}
	}

	return next
}
