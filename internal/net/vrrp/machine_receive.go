package vrrp

import (
	"net/netip"
	"time"
)

// Receive handles an advert that has passed all checks.
func (m *Machine) Receive(now time.Time, a *Advert, source netip.Addr) {
	switch m.state {
	case Backup:
		m.receiveAsBackup(now, a)
	case Master:
		m.receiveAsMaster(now, a, source)
	}

	if a.Priority != resignPriority {
		m.lastAdvert = LastAdvert{source, a.Priority, m.lastAdvert.Interval, now}
	}
}

func (m *Machine) receiveAsBackup(now time.Time, a *Advert) {
	switch {
	case a.Priority == resignPriority && m.lastResort:
		// The advert may be an offer, which is meant for routers that are not a last resort.
		m.follow(now, a)

	case a.Priority == resignPriority:
		m.masterResigned = true
		m.due = now.Add(m.skew())

	case int(a.Priority) >= m.priority:
		m.preemptSince = time.Time{}
		m.follow(now, a)

	default:
		if m.preemptSince.IsZero() {
			m.preemptSince = now
		}

		if m.mayPreempt(now) {
			// Ignore the advert, so that the down timer expires and this router takes over.
			m.preempting = true
			return
		}

		m.follow(now, a)
	}
}

// mayPreempt reports whether a backup may take over from a master of lower priority.
func (m *Machine) mayPreempt(now time.Time) bool {
	if m.syncBehind || m.settings.NoPreempt || m.handover.inEffect(now) {
		return false
	}

	return now.Sub(m.preemptSince) >= m.settings.PreemptDelay
}

// follow accepts the sender of an advert as master, and restarts the down timer.
func (m *Machine) follow(now time.Time, a *Advert) {
	if m.settings.Version == 3 {
		m.lastAdvert.Interval = a.Interval
	}

	m.ready = false
	m.extraWait = false
	m.masterResigned = false
	m.preempting = false
	m.due = now.Add(m.downInterval())
}

func (m *Machine) receiveAsMaster(now time.Time, a *Advert, source netip.Addr) {
	peerWinsTie := int(a.Priority) == m.priority && m.settings.Source.Less(source)
	peerWins := int(a.Priority) > m.priority || peerWinsTie
	stalled := now.Sub(m.due) > time.Duration(m.settings.DownAdverts-1)*m.settings.Interval

	switch {
	case a.Priority == resignPriority:
		// The backups have received this advert too, and would take over.
		m.advertise(now)

	case peerWins:
		// A last advert makes the winner send gratuitous ARP again: after a split brain, the
		// neighbours point at this host. The whole group steps down, so each member sends an advert.
		for _, member := range m.group.membersOf(m) {
			if member.state == Master && member.settings.HigherSend {
				member.send(uint8(member.priority))
			}
		}

		m.stepDown(now, a, "an advert of higher priority")

	case m.isOffering(now):
		// The peer has accepted the offer. It gets no last advert, which would win the tie and unseat it.
		m.stepDown(now, a, "an advert of higher priority")

	case stalled:
		// This process stalled for so long that another router took over. Taking the VIPs back at
		// once could make them flap if it stalls again, so it must first run as a backup for a
		// whole down interval.
		m.stepDown(now, a, "this host was delayed, and another has taken over")

	default:
		// The peer must step down, but it may have drawn the VIPs' traffic to itself.
		if !m.settings.LowerNoAdvert {
			m.advertise(now)
		}
		m.actions = append(m.actions, Action{Kind: Announce})
	}
}

// stepDown makes a MASTER follow the sender of an advert. The rest of its sync group resigns.
func (m *Machine) stepDown(now time.Time, a *Advert, why string) {
	m.become(Backup, why)
	m.follow(now, a)
	m.group.stepDownOthers(m, now)
}
