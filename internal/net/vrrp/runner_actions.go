package vrrp

import "time"

// runActions does what the virtual routers' state machines have asked for, such as sending an advert or reporting a new
// state.
func (r *Runner) runActions() {
	for _, vr := range r.routers {
		for _, action := range vr.machine.TakeActions() {
			switch action.Kind {
			case Send:
				vr.resigned = action.Priority == resignPriority
				r.send(vr, action.Priority)
			case Announce:
				r.options.Reannounce(vr.Name)
				r.noticeLowerPriority(vr)
			case Renew:
				if r.options.RenewLease != nil {
					r.options.RenewLease(vr.Name, vr.machine.downInterval())
				}
			case Become:
				r.become(vr, action)
			}
		}
	}

	r.flushOwned()
	r.updateGroups()
}

// flushOwned passes the collected changes of ownership to SetOwned, in one call.
func (r *Runner) flushOwned() {
	if len(r.owned) > 0 {
		r.options.SetOwned(r.owned)
		r.owned = map[string]bool{}
	}
}

// lowerNoticeInterval limits how often a MASTER reports a lower-priority advert, because each
// report runs notify scripts.
const lowerNoticeInterval = time.Second

func (r *Runner) noticeLowerPriority(vr *router) {
	if time.Since(vr.lastLowerNotice) < lowerNoticeInterval {
		return
	}

	vr.lastLowerNotice = time.Now()
	r.options.OnChange(Change{
		At:       vr.lastLowerNotice,
		Name:     vr.Name,
		From:     Master,
		To:       Master,
		Priority: vr.machine.Priority(),
		Notice:   LowerPriority,
	})
}

// become counts and reports a router's state transition. The VIPs follow with the next flushOwned.
func (r *Runner) become(vr *router, action Action) {
	vr.since = time.Now()

	var vacancy time.Duration
	if action.To == Master {
		vr.stats.BecameMaster++
	} else if action.From == Master {
		vr.stats.ReleasedMaster++
		if vr.resigned {
			vacancy = vr.skewUnit(vr.Settings.Interval)
		}
	}

	r.owned[vr.Name] = action.To == Master

	// During the fault, a unicast MASTER may have lost our MAC address. It retries only once a second,
	// and until it has an answer we get no adverts, and could take over.
	recovered := action.From == Failed && action.To == Backup
	unicastOnLink := len(vr.Peers) > 0 && vr.Interface != ""
	if recovered && unicastOnLink && r.options.AnnounceSource != nil {
		r.options.AnnounceSource(vr.Interface, r.source(vr))
	}

	r.options.OnChange(Change{
		At:       vr.since,
		Name:     vr.Name,
		From:     action.From,
		To:       action.To,
		Priority: vr.machine.Priority(),
		Why:      action.Why,
		Deleted:  vr.deleted,
		Vacancy:  vacancy,
	})
}

// updateGroups reports each sync group whose state has changed.
func (r *Runner) updateGroups() {
	for _, g := range r.groups {
		// Init would be reported as a stop, but the members are only new, and wait for their trackers.
		if state := g.State(); state != Init {
			r.moveGroup(g, state)
		}
	}
}

// moveGroup reports a sync group's state, if it is a new one.
func (r *Runner) moveGroup(g *syncGroup, to State) {
	if to == g.state {
		return
	}

	r.options.OnChange(Change{At: time.Now(), Name: g.name, Group: true, From: g.state, To: to})
	g.state = to
}
