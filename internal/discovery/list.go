package discovery

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A list that shrinks by more than guardPercent within guardWindow is not believed.
const (
	guardPercent = 30
	guardWindow  = 30 * time.Second
)

// Health returns what our own checks say of a found server.
type Health func(netip.AddrPort) pool.Health

// InUse has the leaving servers that may have an open connection.
type InUse = map[netip.AddrPort]bool

func allUp(netip.AddrPort) pool.Health     { return pool.Up }
func unchecked(netip.AddrPort) pool.Health { return pool.Unchecked }

// A List is the servers of one name, as far as we believe the registry. It has no clock, and is not
// safe for concurrent use.
type List struct {
	// Servers is sorted by address. Update replaces it, and never modifies it.
	Servers  []Server
	Fallback status.Fallback

	lengths      []length  // within guardWindow, before each removal
	servingSince time.Time // since when a listed server passes its checks; zero if none does
	checks       findings
	signed       bool // the servers have signed their records, so the guard doubts only their number
}

type length struct {
	at      time.Time
	servers int
}

// Update applies the registry's latest listing. Call it again from time to time while the list is Unsettled.
func (l *List) Update(now time.Time, latest Listing, limits Limits, health Health) {
	was := l.Servers
	trusted := health
	if l.signed {
		trusted = allUp
	}
	if slices.ContainsFunc(was, leaves) { // they count for nothing, until the registry lists them again
		l.Servers = slices.DeleteFunc(slices.Clone(was), leaves)
	}

	l.checks = l.checks.note(now, l.Servers, health)
	limits.checks = l.checks

	if latest.Stale {
		l.Servers = limits.admit(l.Servers, l.Servers)
	} else {
		l.Servers = l.guard(now, latest, limits, trusted)
	}

	l.Servers = withLeaving(now, was, l.Servers, latest, limits, health)
	l.chooseFallback(trusted)
}

// guard returns the next servers. Servers that the registry has dropped and that must stay have Held set. It counts
// working servers, not records, so a list of dead addresses replaces nothing.
func (l *List) guard(now time.Time, latest Listing, limits Limits, health Health) []Server {
	next := limits.admit(latest.Servers, l.Servers)
	missing := l.missing(latest, limits)

	serves := func(s Server) bool { return s.Refused == "" && !s.Drained() && health(s.Endpoint()) == pool.Up }
	after := count(next, serves)
	if after == 0 {
		l.servingSince = time.Time{}
	} else if l.servingSince.IsZero() {
		l.servingSince = now
	}

	if after > 0 {
		// After an outage of our own, a dropped server may merely be slower to pass its checks than a listed one.
		settled := now.Sub(l.servingSince) >= guardWindow
		missing = slices.DeleteFunc(missing, func(s Server) bool {
			return s.Drained() || settled && health(s.Endpoint()) == pool.Down
		})
	}

	l.lengths = slices.DeleteFunc(l.lengths, func(e length) bool { return now.Sub(e.at) > guardWindow })
	if len(missing) == 0 {
		return next
	}

	began := now
	for i := range missing {
		missing[i].Held = cmp.Or(missing[i].Held, now)
		if missing[i].Held.Before(began) {
			began = missing[i].Held
		}
	}

	// Servers that came after the first one left are replacements: they count for after, and not for before.
	before := len(missing) + count(next, func(s Server) bool { return s.Since.Before(began) && l.has(&s) && serves(s) })
	if l.believes(before, after) {
		l.lengths = append(l.lengths, length{now, before})
		return next
	}

	if len(missing) > limits.Max { // a registry that keeps changing its mind must not fill the pool
		slices.SortStableFunc(missing, func(a, b Server) int {
			return cmp.Or(cmp.Compare(health(b.Endpoint()), health(a.Endpoint())), a.Held.Compare(b.Held))
		})
		missing = missing[:limits.Max]
	}

	return limits.admit(slices.Concat(latest.Servers, missing), l.Servers)
}

func count(servers []Server, matches func(Server) bool) (n int) {
	for i := range servers {
		if matches(servers[i]) {
			n++
		}
	}
	return n
}

// has reports whether the list has admitted a server.
func (l *List) has(s *Server) bool {
	i, found := slices.BinarySearchFunc(l.Servers, *s, byAddress)
	return found && l.Servers[i].Refused == ""
}

// missing returns the admitted servers that the registry has dropped without an operator's word.
func (l *List) missing(latest Listing, limits Limits) (missing []Server) {
	listed := make(map[key]bool, len(latest.Servers))
	for i := range latest.Servers {
		listed[keyOf(&latest.Servers[i])] = true
	}

	for _, s := range l.Servers {
		dropped := s.Refused == "" && !listed[keyOf(&s)] && limits.Refuses(s.Endpoint()) == ""
		if dropped && (latest.Removed == nil || !latest.Removed(s)) {
			missing = append(missing, s)
		}
	}

	return missing
}

// believes reports whether a list may shrink like this. One server may always go unless it is the
// last, or no server could leave a pool of three.
func (l *List) believes(before, after int) bool {
	for _, e := range l.lengths {
		before = max(before, e.servers)
	}
	lost := before - after
	return after > 0 && (lost <= 1 || lost*100 <= before*guardPercent)
}

// Unsettled reports whether time, or a result of a check, can change the list.
func (l *List) Unsettled() bool {
	return slices.ContainsFunc(l.Servers, func(s Server) bool {
		return !s.Held.IsZero() || s.Refused == "" && rankOf(&s) > 0
	})
}
