package doctor

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// The limits of a Watch's probes.
const (
	probesPerPoll   = 32               // servers, and as many VIPs
	pollsPerRound   = 10               // a large site gets more probes, so that this many polls reach all servers
	routineInterval = 30 * time.Second // for a server without a sign of trouble
	suspectInterval = 4 * time.Second  // for one that has failed or has stuck handshakes, and for each VIP
)

func (s *server) failsCheck() bool {
	return s.health != nil &&
		!s.health.Standby &&
		slices.ContainsFunc(s.health.Checks, func(c status.CheckStatus) bool { return c.Failures > 0 })
}

// worthProbing reports whether a server gets connections, or is down for a reason that a probe may find.
func (s *server) worthProbing() bool {
	return s.serving() || s.down() && !s.forwarding.Translates()
}

func (s *server) down() bool { return s.health != nil && !s.health.Alive && !s.health.Standby }

// dueServers returns the servers whose next probe is due. Servers in doubt come first.
func dueServers(f *Facts) []*server {
	var urgent, routine []*server
	for _, s := range f.servers {
		suspectDue := sleep.Elapsed(s.probed.at, f.At, suspectInterval)
		stuck := f.stuck(s)
		switch {
		case !f.remote(s), !s.worthProbing():
		case (s.failsCheck() || s.down()) && s.failures == 0 && suspectDue:
			urgent = append(urgent, s)
		case s.failures == 1, suspectDue && (s.failures > 0 || len(stuck) > 0):
			urgent = append(urgent, s)
		case len(stuck) > 0 && !s.probedAfter(stuck):
			urgent = append(urgent, s)
		case sleep.Elapsed(s.probed.at, f.At, routineInterval):
			routine = append(routine, s)
		}
	}

	for _, list := range [][]*server{urgent, routine} {
		slices.SortStableFunc(list, func(a, b *server) int { return a.probed.at.Compare(b.probed.at) })
	}

	due := append(urgent, routine...)
	return due[:min(len(due), max(probesPerPoll, len(f.servers)/pollsPerRound))]
}

// hasWrongOwners reports whether another host answers for a VIP of this director, or none for a VIP of its peer.
func (h *vipHistory) hasWrongOwners() bool { return h.known && h.owned == (len(h.owners) > 0) }

// dueVIPs returns the VIPs whose next probe is due. A VIP with the wrong owners is due at each poll
// until that is reported.
func (w *Watch) dueVIPs(f *Facts) []netip.Addr {
	due := slices.DeleteFunc(slices.Collect(maps.Keys(w.vips)), func(vip netip.Addr) bool {
		h := w.vips[vip]
		_, probed := f.vipQuery(vip)

		wrong := h.hasWrongOwners()
		if !wrong {
			h.rightAt = f.At
		}

		newlyWrong := wrong && f.At.Sub(h.rightAt) <= suspectInterval
		isDue := newlyWrong || sleep.Elapsed(h.probedAt, f.At, suspectInterval)
		return !probed || !isDue
	})

	slices.SortFunc(due, func(a, b netip.Addr) int {
		return cmp.Or(w.vips[a].probedAt.Compare(w.vips[b].probedAt), a.Compare(b))
	})
	return due[:min(len(due), probesPerPoll)]
}
