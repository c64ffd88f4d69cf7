package vrrp

import (
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// Status is a snapshot of a virtual router.
type Status struct {
	Instance
	State      State
	Since      time.Time
	Priority   int      // effective priority, including tracker weights
	Faults     []string // why it is in FAULT
	Alarms     []Alarm
	Handover   Handover // zero unless a handover is in effect
	LastAdvert LastAdvert
	Reason     Reason // why it last became MASTER
	Stats      Stats
}

// Status returns a snapshot of each virtual router, in the order given to Set.
func (r *Runner) Status() []Status { return r.status(false) }

// StatusAndClear is Status, and resets the counters in the same step.
func (r *Runner) StatusAndClear() []Status { return r.status(true) }

func (r *Runner) status(clearStats bool) []Status {
	var all []Status
	r.loop.Do(func() {
		for _, vr := range r.routers {
			all = append(all, r.statusOf(vr))
			if clearStats {
				vr.stats = Stats{}
			}
		}
	})

	return all
}

func (r *Runner) statusOf(vr *router) Status {
	s := Status{
		Instance:   vr.Instance,
		State:      vr.machine.State(),
		Since:      vr.since,
		Priority:   vr.machine.Priority(),
		Faults:     slices.Clone(vr.faults),
		Alarms:     vr.detector.list(),
		LastAdvert: vr.machine.LastAdvert(),
		Reason:     vr.machine.reason,
		Stats:      vr.stats,
	}

	s.Stats.Faults = maps.Clone(vr.stats.Faults)
	s.Source = r.source(vr)
	s.Interface = charset.Readable(vr.Interface)

	if vr.machine.handover.inEffect(time.Now()) {
		s.Handover = vr.machine.handover
	}

	return s
}
