package verdict

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

const (
	// settling is how long two parts, or two directors, may disagree after a change.
	settling = 2 * time.Second
	// syncGrace is how long connection sync may take to find a peer or to catch up.
	syncGrace = 5 * time.Second
)

// unknown is the zero time. It is used as a problem's start time (Since) if the snapshot does not say when it began.
var unknown time.Time

func (j *judge) director() {
	if j.Frozen() {
		j.add(problem.DataPathFrozen, unknown, status.Values{"reason": j.DataPathError})
	}
	if j.Hooks.Error != "" && !j.Frozen() {
		j.add(problem.NotForwarding, unknown, status.Values{"reason": j.Hooks.Error})
	}

	for _, name := range j.Hooks.Lost {
		j.add(problem.HookLost, unknown, status.Values{"interface": name})
	}

	for _, family := range j.Hooks.NoDefaultRoute {
		j.add(problem.NoDefaultRoute, unknown, status.Values{"family": family})
	}

	for _, name := range j.Hooks.Missing {
		j.add(problem.DeviceDeleted, unknown, status.Values{"interface": name})
	}

	if j.Hooks.Deleted > 0 && len(j.Hooks.Missing) == 0 { // versions before 0.5.0 only count them
		j.add(problem.DeviceDeleted, unknown, status.Values{"interface": "?"})
	}

	for _, name := range j.Hooks.LRO {
		j.add(problem.LROIsOn, unknown, status.Values{"interface": name})
	}

	for _, name := range j.Hooks.KeepTags {
		j.add(problem.VLANKeepsTags, unknown, status.Values{"interface": name})
	}

	if j.Hooks.VLANXDPIsOff {
		j.add(problem.VLANXDPIsOff, unknown, nil)
	}

	j.setup()
	for _, l := range j.LeftOut {
		j.add(problem.LeftOut, unknown, status.Values{"item": l.String()})
	}

	if j.Reload.Error != "" {
		j.add(problem.ReloadRefused, j.Reload.At, status.Values{"reason": j.Reload.Error})
	}

	for _, p := range j.SharedConfig {
		j.keep(p)
	}

	if j.StateFileError != "" {
		j.add(problem.StateUnsaved, unknown, status.Values{"reason": j.StateFileError})
	}
	if j.Holding {
		j.add(problem.MassFailure, unknown, nil)
	}

	for _, p := range j.Parts {
		if p.State == "failed" || p.State == "stuck" {
			j.add(problem.PartFailed, p.Since, status.Values{
				"part":   p.Name,
				"reason": cmp.Or(p.Error, "it is "+p.State),
			})
		}
	}

	for _, n := range j.BFD {
		if !n.Reached {
			j.add(problem.BFDDown, n.Since, status.Values{
				"instance": n.Name,
				"address":  n.Neighbour.String(),
				"reason":   cmp.Or(n.Fault, n.DownReason),
			})
		}
	}
}

var alarmCodes = map[vrrp.Problem]status.Code{
	vrrp.SplitBrain:     problem.TwoMasters,
	vrrp.NoMaster:       problem.NoMaster,
	vrrp.OtherAddresses: problem.OtherAddresses,
	vrrp.DataPath:       problem.VipMisplaced,
}

func routerValues(r *status.RouterStatus, reason string) status.Values {
	return status.Values{"instance": r.Name, "vip": strings.Trim(fmt.Sprint(r.Addresses), "[]"), "reason": reason}
}

func (j *judge) routers() {
	for i := range j.VRRP {
		r := &j.VRRP[i]
		for _, a := range r.Alarms {
			j.alarm(r, &a)
		}

		if r.State == status.StateFault {
			j.add(problem.RouterFault, r.Since, routerValues(r, strings.Join(r.Faults, ", ")))
		}
		if r.Handover != nil {
			j.add(problem.StandsBack, r.Since, status.Values{"instance": r.Name})
		}

		j.compare(r)
	}
}

// compare checks a virtual router's state against the peer directors' states. It detects two masters, or none, even if
// no advert gets through and VRRP itself can't notice.
func (j *judge) compare(r *status.RouterStatus) {
	faulty := 0
	since := r.Since
	for i := range j.Peers {
		peer := &j.Peers[i]
		at := slices.IndexFunc(peer.VRRP, func(o status.PeerRouter) bool {
			return o.State == r.State && sameRouter(r, o)
		})
		if at < 0 || peer.State != status.Answers {
			continue
		}

		if theirs := peer.VRRP[at].Since; theirs.After(since) {
			since = theirs
		}

		switch {
		case peer.LastSeen.Sub(since) < settling: // the peer's response may predate a takeover
		case r.State == status.StateMaster:
			j.add(problem.TwoMasters, since, routerValues(r, "this host and "+peer.Name))
		case r.State == status.StateFault:
			faulty++
		}
	}

	if faulty > 0 && faulty == len(j.Peers) {
		j.add(problem.NoMaster, since, routerValues(r, ""))
	}
}

// sameRouter reports whether a local and a peer's virtual router share a VIP. It compares addresses, because names and
// even router IDs may differ. A link-local address can repeat on other links, so it counts only if the names match too.
func sameRouter(r *status.RouterStatus, o status.PeerRouter) bool {
	return slices.ContainsFunc(r.Addresses, func(a netip.Addr) bool {
		return slices.Contains(o.Addresses, a) && (!a.IsLinkLocalUnicast() || r.Name == o.Name)
	})
}

func (j *judge) sync() {
	if j.Unsynced {
		j.add(problem.SyncOff, unknown, nil)
	}
	if j.Sync == nil || j.At.Sub(j.Started) < syncGrace {
		return
	}
	if len(j.Sync.Peers) == 0 && j.Sync.Counters != nil { // only our own protocol has peers, and these counters
		j.add(problem.SyncAlone, unknown, nil)
	}
	if j.Sync.Stranded > 0 {
		j.add(problem.SyncStranded, unknown, nil)
	}

	for _, p := range j.Sync.Peers {
		incomplete := (!p.Synced || !p.HasOurs) && j.At.Sub(p.Since) > syncGrace
		if incomplete || max(p.Lag.Seconds, p.Behind.Seconds) > syncGrace.Seconds() {
			j.add(problem.SyncBehind, unknown, status.Values{"address": p.Address.Addr().String()})
		}

		if !p.SkipsSince.IsZero() && j.At.Sub(p.SkipsSince) > syncGrace {
			j.add(problem.SyncSkips, p.SkipsSince, status.Values{"address": p.Address.Addr().String()})
		} else if p.Old {
			j.add(problem.SyncPeerOld, unknown, status.Values{"address": p.Address.Addr().String()})
		}
	}
}
