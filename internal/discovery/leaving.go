package discovery

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	// longestLeave is how long a leaving server may keep its connections.
	longestLeave = time.Hour
	// countEvery is how often a leaving server's connections are counted. The first count waits as long, so it sees
	// the connections that began just before the leave.
	countEvery = time.Second
)

func leaves(s Server) bool { return !s.Leaving.IsZero() }

// withLeaving returns next, plus the leaving servers: the servers in was that have lost their place and may still
// have connections. A server that an operator or the block's networks rule out goes at once.
func withLeaving(now time.Time, was, next []Server, latest Listing, limits Limits, health Health) []Server {
	placed := make(map[netip.AddrPort]bool, len(next))
	for i := range next {
		if next[i].Refused == "" {
			placed[next[i].Endpoint()] = true
		}
	}

	var leaving []Server
	for _, s := range was {
		at := s.Endpoint()
		if s.Refused != "" || placed[at] || health(at) == pool.Down || limits.Refuses(at) != "" {
			continue
		}

		_, listed := slices.BinarySearchFunc(next, s, byAddress)
		if !listed && latest.Removed != nil && latest.Removed(s) {
			continue
		}

		if !leaves(s) { // with weight 0, a release that knows no Leaving reads it as drained
			s.Leaving = now
			s.Held = time.Time{}
			s.Weight = 0
			s.HasWeight = true
		}

		if now.Sub(s.Leaving) < longestLeave {
			leaving = append(leaving, s)
		}
	}

	// They must not keep a listed server out of a full service, so the oldest make room.
	slices.SortStableFunc(leaving, func(a, b Server) int { return b.Leaving.Compare(a.Leaving) })
	leaving = leaving[:min(len(leaving), max(lvs.MaxServers-len(placed), 0))]
	if len(leaving) == 0 {
		return next
	}

	all := slices.Concat(leaving, next)
	slices.SortStableFunc(all, byAddress)
	return slices.CompactFunc(all, func(a, b Server) bool { return keyOf(&a) == keyOf(&b) }) // one that max refuses is in both
}

// DropIdle removes the leaving servers that have no connection left.
func (l *List) DropIdle(now time.Time, inUse InUse) {
	l.Servers = slices.DeleteFunc(slices.Clone(l.Servers), func(s Server) bool {
		return leaves(s) && now.Sub(s.Leaving) >= countEvery && !inUse[s.Endpoint()]
	})
}
