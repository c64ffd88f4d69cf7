package verdict

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// takeoverMemory is how long the verdict shows a takeover from a director that gave way. A BACKUP
// sends no adverts, so VRRP can't tell when that director has recovered.
const takeoverMemory = 5 * time.Minute

var linkStatesInChinese = map[status.LinkState]string{
	status.LinkDown:      "已关闭",
	status.LinkNoCarrier: "没有载波",
	status.LinkGone:      "不存在",
}

func outageValues(o *status.Outage) status.Values {
	values := status.Values{"reason": o.Reason(), "reason" + problem.InChinese: "其真实服务器在这台调度器上未通过健康检查"}
	if o.Link.Interface != "" {
		values["interface"] = o.Link.Interface
		values["reason"+problem.InChinese] = o.Link.Interface + " " + linkStatesInChinese[o.Link.State]
	}
	return values
}

// outages names the dead links, and the VRRP instances that give way here or have done so on another director.
func (j *judge) outages() {
	for i := range j.Outages {
		o := &j.Outages[i]
		values := outageValues(o)
		if o.Link.Interface != "" {
			j.add(problem.ServerLinkDead, o.Since, values)
		}

		owns := func(r status.RouterStatus) bool {
			return r.Base == vrrp.OwnerPriority && slices.Contains(o.Instances, r.Name)
		}
		if o.GivesWay && !slices.ContainsFunc(j.VRRP, owns) { // an owner's priority is fixed
			values["instance"] = strings.Join(o.Instances, ", ")
			j.add(problem.GivesWay, o.Since, values)
		}
	}

	polled := slices.ContainsFunc(j.Peers, func(p status.Peer) bool { return p.State == status.Answers }) // its own verdict says more
	for i := range j.VRRP {
		if r := &j.VRRP[i]; !polled && j.tookOver(r) && j.hasFullNAT(r) {
			j.add(problem.PeerGaveWay, r.Since, status.Values{
				"instance": r.Name,
				"address":  r.LastAdvert.From.String(),
			})
		}
	}
}

// tookOver reports whether a virtual router has lately become MASTER while the previous one advertised priority 1.
func (j *judge) tookOver(r *status.RouterStatus) bool {
	const adverts = 2 // a MASTER that had died would have been silent for longer
	last := r.LastAdvert
	return r.State == status.StateMaster && r.Priority > 1 && j.At.Sub(r.Since) < takeoverMemory &&
		last != nil && last.Priority == 1 && r.Since.Sub(last.At).Seconds() < adverts*r.Advert+1
}

// hasFullNAT reports whether a FULLNAT service may be on one of a virtual router's VIPs.
func (j *judge) hasFullNAT(r *status.RouterStatus) bool {
	return slices.ContainsFunc(j.VirtualServers, func(v status.VirtualStatus) bool {
		return v.Forwarding == lvs.FullNAT.String() &&
			slices.ContainsFunc(v.Services, func(k lvs.ServiceKey) bool {
				return k.Mark != 0 || slices.Contains(r.Addresses, k.Addr.Addr())
			})
	})
}

// aboutLink returns a function that reports whether a problem follows from a dead link of this director.
func (j *judge) aboutLink(dead *status.Problem) func(*status.Problem) bool {
	var services []string
	for i := range j.Outages {
		if o := &j.Outages[i]; o.Link.Interface == dead.Values["interface"] {
			services = append(services, o.Services...)
		}
	}

	return func(p *status.Problem) bool {
		switch p.Code {
		case problem.MassFailure:
			return p.Director == ""
		case problem.ServiceDown, problem.SorryServes, problem.ServerDown:
			return p.Director == "" && slices.Contains(services, p.Values["service"])
		}

		return false
	}
}
