package verdict

import (
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// bgpGrace is how long a new session may take to come up, and sync to let its routes out.
const bgpGrace = 5 * time.Second

func (j *judge) bgp() {
	b := j.BGP
	if b == nil {
		return
	}

	for _, n := range b.Neighbors {
		if !n.Up && (n.Falls > 0 || j.At.Sub(n.Since) > bgpGrace) {
			j.add(problem.BGPDown, n.Since, status.Values{"address": n.Address.String(), "reason": n.Reason})
		}
	}

	for i := range b.Unused {
		j.unusedRoute(&b.Unused[i])
	}

	// Only our own sync protocol has counters. Graceful restart marks a single director.
	if (j.Sync == nil || j.Sync.Counters == nil) && !b.GracefulRestart {
		j.add(problem.BGPUnsynced, unknown, nil)
	}

	if i := slices.IndexFunc(b.Local, func(l status.BGPLocal) bool { return l.SharedWith.IsValid() }); i >= 0 {
		j.add(problem.BGPLocalShared, unknown, status.Values{
			"local":   b.Local[i].Address.String(),
			"address": b.Local[i].SharedWith.String(),
		})
	}

	if b.Drain != nil {
		j.drained(b)
		if j.Sync != nil && slices.ContainsFunc(j.Sync.Peers, func(p status.SyncPeer) bool { return !p.Withdrawn }) { // else no director is known to serve
			return
		}
	}

	silent := !slices.ContainsFunc(b.Routes, func(r status.BGPRoute) bool { return r.Announced })
	for _, r := range b.Routes {
		switch {
		case r.LastResort:
			j.add(problem.BGPLastResort, r.Since, status.Values{"vip": r.VIP.String(), "reason": r.Reason})
		case r.Announced, r.Falls == 0 && j.At.Sub(r.Since) < bgpGrace:
		case silent:
			j.add(problem.BGPSilent, r.Since, status.Values{"reason": r.Reason})
		default:
			j.add(problem.BGPWithheld, r.Since, status.Values{"vip": r.VIP.String(), "reason": r.Reason})
		}
	}
}

func (j *judge) drained(b *status.BGP) {
	switch {
	case !b.Draining:
		j.add(problem.BGPDrained, b.Drain.Since, status.Values{"reason": b.Drain.Reason})
	case b.Left == nil:
		j.add(problem.BGPDraining, b.Drain.Since, status.Values{
			"count":                     "not counted yet",
			"count" + problem.InChinese: "尚未统计",
		})
	default:
		j.add(problem.BGPDraining, b.Drain.Since, status.Values{"count": strconv.Itoa(*b.Left)})
	}
}

// routeSigns has the evidence for each sign, in English and Chinese.
var routeSigns = map[status.RouteSign][2]string{
	status.SignUnreachable: {"it answers a probe for the VIP with \"unreachable\"", "它对发往该 VIP 的探测返回不可达"},
	status.SignElsewhere:   {"it passes a probe for the VIP to another router", "它把发往该 VIP 的探测转给了另一台路由器"},
	status.SignVanished:    {"it returns a probe for the director's own address, but none for the VIP", "发往调度器自身地址的探测能返回，发往该 VIP 的不能"},
	status.SignBypassed:    {"connection sync brings new connections to the VIP", "连接同步不断收到该 VIP 的新连接"},
}

func (j *judge) unusedRoute(r *status.UnusedRoute) {
	code := problem.BGPRouteUnused
	words := routeSigns[r.Sign]
	values := status.Values{
		"vip":                          r.VIP.String(),
		"machine":                      r.Router.String(),
		"evidence":                     words[0],
		"evidence" + problem.InChinese: words[1],
	}

	values["family"] = "ipv4"
	if r.VIP.Is6() {
		values["family"] = "ipv6"
	}

	switch {
	case r.Nowhere:
		code = problem.BGPNoRoute
	case !r.Router.IsValid():
		code = problem.BGPBypassed
		values["machine"] = "the routers"
		values["machine"+problem.InChinese] = "路由器"
	}

	j.add(code, r.Since, values)
}
