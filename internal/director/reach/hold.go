package reach

import (
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// settleTime is how far apart two directors may notice the same event, apart from the intervals of their checks.
	settleTime = 2 * time.Second
	// longestLag limits the wait for another director's checks. With a longer delay_loop, the VIP
	// may move once in vain.
	longestLag = 15 * time.Second
)

// A hold decides when a unit's VRRP instances give way. A MASTER is slow to give way and quick to
// recover, and a BACKUP the reverse. So a fault that both directors have moves no VIP, whichever of
// them sees it begin or end first.
type hold struct {
	outage   *status.Outage // the latest; nil once it is over and the unit no longer gives way
	failedAt time.Time      // the last update with an outage
	ended    bool           // the last update had none
}

// update records a unit's outage, which is nil if it has none.
func (h *hold) update(now time.Time, u *unit, o *status.Outage, master bool) {
	wait := settleTime + min(u.lag, longestLag)
	if o == nil {
		h.ended = true
		neverGaveWay := h.outage != nil && !h.outage.GivesWay
		if master || neverGaveWay || now.Sub(h.failedAt) >= wait {
			h.outage = nil
		}
		return
	}

	o.Since = now
	if h.outage != nil {
		o.Since = h.outage.Since
		o.GivesWay = h.outage.GivesWay
	}

	if o.Link.Interface != "" {
		wait = settleTime
	}

	dueToGiveWay := o.GivesWay || !master || now.Sub(o.Since) >= wait
	o.GivesWay = len(u.instances) > 0 && dueToGiveWay
	h.outage = o
	h.failedAt = now
	h.ended = false
}
