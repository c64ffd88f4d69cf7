package vrrp

import "time"

// A Handover is an operator's request to leave the VIPs to any other healthy router, whatever the priorities. It lasts
// until Until or, if that is zero, until it is cancelled. The zero value means no handover.
type Handover struct {
	Active bool
	Until  time.Time
}

func (s Handover) inEffect(now time.Time) bool {
	return s.Active && (s.Until.IsZero() || now.Before(s.Until))
}

// Yield applies an operator's request to leave the VIPs to another router: each MASTER in this
// machine's sync group resigns. The zero Handover cancels the request. If no other router takes
// over within the master down interval, this one becomes MASTER again.
func (m *Machine) Yield(now time.Time, s Handover, why string) {
	for _, member := range m.group.membersOf(m) {
		member.handover = s

		if member.state == Master && s.inEffect(now) {
			member.send(0)
			member.become(Backup, why)
			member.lastAdvert.Interval = member.settings.Interval
			member.due = now.Add(member.downInterval())
		}
	}
}

// Yield makes the named virtual router and its sync group leave their VIPs to another router, for
// as long as the operator's request s is in effect. If no other router takes over, they become
// MASTER again. The zero Handover cancels the request.
func (r *Runner) Yield(name string, s Handover, why string) {
	r.loop.Do(func() {
		for _, x := range r.routers {
			if x.Name == name {
				x.machine.Yield(time.Now(), s, why)
			}
		}
		r.runActions()
	})
}
