package vrrp

import "time"

// LastResort is a value for SetPriority. The router then holds the VIPs only while no other router will.
//
// It advertises priority 1. That alone would not move the VIPs to a backup with nopreempt, so as
// MASTER it also makes an offer every few adverts: it sends priority 0, and then nothing for as
// long as a backup needs to take over. It keeps the VIPs meanwhile, so a router without a peer
// loses nothing. A backup that is a last resort itself declines the offer.
const LastResort = 0

// advertsBetweenOffers is how many ordinary adverts a last-resort MASTER sends after it has offered
// its VIPs with priority 0 and no backup has taken over. Then it offers them again (see
// LastResort).
const advertsBetweenOffers = 3

// An offer holds the timers of a MASTER that keeps its VIPs only until another router will take
// them, and so periodically invites a takeover with priority 0 (see LastResort).
type offer struct {
	ends time.Time // it sends no advert until then
	next time.Time
}

// setLastResort records whether the given priority is LastResort, which means that the router holds
// the VIPs only while no other will. It returns the priority to advertise, which is at least 1.
func (m *Machine) setLastResort(priority int) int {
	m.lastResort = priority == LastResort
	if !m.lastResort {
		m.offer = offer{}
	}
	return max(priority, 1)
}

func (m *Machine) isOffering(now time.Time) bool { return now.Before(m.offer.ends) }

// sendPeriodic sends a MASTER's regular advert. If its whole sync group has priority LastResort, it
// sometimes offers the VIPs to the backups instead: it sends priority 0, and then stays silent for
// a while.
func (m *Machine) sendPeriodic(now time.Time) {
	hasNormalMember := m.group.has(func(member *Machine) bool { return !member.lastResort })
	if m.lastResort && !hasNormalMember && !now.Before(m.offer.next) {
		makeOffer(m.group.membersOf(m), now)
	}

	if m.isOffering(now) {
		// The router keeps its VIPs during the silence, so their leases must not expire.
		m.actions = append(m.actions, Action{Kind: Renew})
	} else {
		m.send(uint8(m.priority))
	}
}

// makeOffer invites the backups to take over: each member of a sync group sends priority 0, and then stays silent for a
// while. All do so at once, because the peer's group takes over only as a whole.
func makeOffer(members []*Machine, now time.Time) {
	var silence, interval time.Duration
	for _, m := range members {
		silence = max(silence, m.skew()+m.settings.Interval/2) // no backup's skew is longer than ours
		interval = max(interval, m.settings.Interval)
	}

	for _, m := range members {
		m.offer = offer{ends: now.Add(silence), next: now.Add(silence + advertsBetweenOffers*interval)}
		m.send(resignPriority)
	}
}
