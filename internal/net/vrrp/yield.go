package vrrp

import "time"

// A Handover is an operator's request to leave the VIPs to any other healthy router, whatever the priorities. It lasts
// until Until or, if that is zero, until it is cancelled. The zero value means no handover.
type Handover struct {
	Active bool
	Until  time.Time
}

func (h Handover) inEffect(now time.Time) bool {
	return h.Active && (h.Until.IsZero() || now.Before(h.Until))
}

// Yield applies an operator's request to leave the VIPs to another router: each MASTER in this
// machine's sync group resigns. The zero Handover cancels the request. If no other router takes
// over within the master down interval, this router becomes MASTER again.
func (m *Machine) Yield(now time.Time, h Handover, why string) {
	for _, member := range m.group.membersOf(m) {
		member.handover = h

		if member.state == Master && h.inEffect(now) {
			member.resign(now, why)
		}
	}
}

// Yield makes the named virtual router and its sync group leave their VIPs to another router, for
// as long as the operator's request h is in effect. If no other router takes over, they become
// MASTER again. The zero Handover cancels the request.
func (r *Runner) Yield(name string, h Handover, why string) {
	r.loop.Do(func() {
		for _, vr := range r.routers {
			if vr.Name == name {
				vr.machine.Yield(time.Now(), h, why)
			}
		}

		r.runActions()
	})
}
