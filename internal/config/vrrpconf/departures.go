package vrrpconf

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Departures returns a note for each deliberate difference from keepalived that only some
// configurations run into, if this one does. The note points to the first line affected.
// docs/features.md lists all differences. config.Load does not report these notes, because nothing
// is wrong with the file: they never change an exit status.
func (v *VRRP) Departures() []syntax.Finding {
	var d departures
	d.routing(v.StaticRoutes, v.StaticRules, "static_routes", "static_rules")

	tracks := v.Tracks()
	for n := range v.Instances {
		in := &v.Instances[n]
		d.addresses(in)
		d.routing(in.Routes, in.Rules, "virtual_routes", "virtual_rules")

		for _, t := range tracks[in.Name].Scripts {
			if t.Reverse {
				d.add(t.At, "track_script", "reverse still applies after a reload")
			}
			if slices.ContainsFunc(v.Scripts, func(s TrackScript) bool { return s.Name == t.Name && s.InitFail }) {
				d.add(t.At, "track_script", "init_fail counts until the first result")
			}
		}

		if in.DontTrackDevice {
			d.add(in.At, "dont_track_primary", "a missing interface, or for IPv6 one that is down, is still a fault")
		}
		if len(in.Peers) > 0 && in.Source.IsValid() && !in.TrackSource {
			d.add(in.At, "unicast_src_ip", "the instance waits in FAULT until the host has this address")
		}
		if in.Notify.Priority {
			d.add(in.At, "notify_priority_changes", "a reload does not repeat the priority")
		}
		if in.Priority == vrrp.OwnerPriority {
			d.add(in.At, "vrrp_instance", "priority 255 goes from FAULT straight to MASTER")
		}

		for _, t := range tracks[in.Name].Processes {
			d.add(t.At, "track_process", "a new process may go unnoticed for a second")
		}
	}

	return d
}

type departures []syntax.Finding

func (d *departures) add(at syntax.Position, keyword, what string) {
	reason := "unlike in keepalived, " + what
	if !slices.ContainsFunc(*d, func(f syntax.Finding) bool { return f.Reason == reason }) {
		*d = append(*d, syntax.Finding{At: at, Severity: syntax.Note, Keyword: keyword, Reason: reason})
	}
}

func (d *departures) addresses(in *Instance) {
	if in.HasVMAC() {
		d.add(in.VMAC.At, "use_vmac", "the interface exists only on the MASTER")
		if in.Family == lvs.IPv4 {
			d.add(in.VMAC.At, "use_vmac", "the parent gets arp_announce, not arp_filter")
		}
	}

	if in.HasIPVLAN() && len(in.Peers) > 0 && in.VMAC.Addr.IsValid() {
		d.add(in.VMAC.At, "use_ipvlan", "with unicast_peer its address is on the parent interface")
	}
	if in.NoAccept && in.Priority != vrrp.OwnerPriority {
		d.add(in.At, "no_accept", "packets for virtual servers still pass")
	}

	for _, vip := range slices.Concat(in.VIPs, in.Excluded) {
		switch p := vip.Prefix; {
		case p.IsSingleIP():
		case p.Addr().Is4() && !in.Promote && !in.OnVMAC(&vip):
			d.add(vip.At, "virtual_ipaddress", "the interface gets promote_secondaries")
		case p.Addr().Is6() && !p.Addr().IsLinkLocalUnicast() && vip.Preferred == nil:
			d.add(vip.At, "virtual_ipaddress", "it is deprecated if the host has an address in its subnet")
		}
	}
}

func (d *departures) routing(routes []Route, rules []Rule, routesKeyword, rulesKeyword string) {
	const protocol = "routes and rules have protocol 68, not 18"
	for _, r := range routes {
		if r.Protocol == "" {
			d.add(r.At, routesKeyword, protocol)
		}

		setsScope := slices.ContainsFunc(r.Args, func(w string) bool {
			return w == "via" || w == "nexthop" || w == "scope"
		})
		if r.Type == "unicast" && r.To.Addr().Is4() && !setsScope {
			d.add(r.At, routesKeyword, "a route without a gateway has scope link")
		}
	}

	for _, r := range rules {
		if r.Protocol == "" {
			d.add(r.At, rulesKeyword, protocol)
		}
	}
}
