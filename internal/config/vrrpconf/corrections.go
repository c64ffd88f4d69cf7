package vrrpconf

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
)

// Corrections returns the lines that have always acted, but whose meaning a release has changed.
func (v *VRRP) Corrections() parse.NewEffects {
	var list parse.NewEffects
	addTrackerCorrections(&list, v)
	addRoutingCorrections(&list, v.StaticRoutes, v.StaticRules)
	for i := range v.Instances {
		addInstanceCorrections(&list, v, &v.Instances[i])
	}

	return list
}

func addTrackerCorrections(list *parse.NewEffects, v *VRRP) {
	tracks := v.Tracks()
	used := map[string]bool{}
	for i := range v.Instances {
		track := tracks[v.Instances[i].Name]
		for _, block := range track.lists() {
			for _, t := range block.lines {
				if t.Reverse && t.Weight != 0 {
					list.Add("0.3.0", t.At, block.kind.keyword,
						"reverse changes the sign of the weight, not when it is added")
				}
			}
		}

		for _, t := range track.Scripts {
			used[t.Name] = true
			if t.Weight == 0 {
				list.Add("0.3.0", t.At, "track_script",
					"the instance waits for the first result of a script with weight 0")
			}
		}

		for _, t := range track.Files {
			list.Add("0.3.0", t.At, "track_file", `a file counts by the number at its start, so "1 new kernel" is 1`)
		}
	}

	for _, s := range v.Scripts {
		if !used[s.Name] {
			list.Add("0.3.0", s.At, "vrrp_script", "a script that no instance tracks does not run")
		}
	}

	for _, p := range v.Processes {
		if p.Match == "any" && !p.FullCommand {
			list.Add("0.3.0", p.At, "vrrp_track_process", "process matches the name that ps -e shows")
		}
		if p.Match == "exact" {
			list.Add("0.3.0", p.At, "vrrp_track_process", "parameters must match exactly, unless you set param_match")
		}
		if p.Match == "initial" || p.Match == "partial" {
			list.Add("0.3.0", p.At, "vrrp_track_process", "param_match initial and partial have swapped their meanings")
		}
	}

	for _, g := range v.TrackGroups {
		list.Add("0.3.0", g.At, "track_group",
			"its instances go to FAULT when the interface of a static address, route or rule fails")
	}
}

func addInstanceCorrections(list *parse.NewEffects, v *VRRP, in *Instance) {
	for _, t := range in.usedInterfaces(v.vmacBases()) {
		if t.Name != in.Interface {
			list.Add("0.3.0", t.At, "",
				"the instance goes to FAULT when the interface of a VIP, route or rule fails, unless the line has no_track")
		}
	}

	if len(in.Peers) > 0 && in.Source.IsValid() {
		list.Add("0.3.0", in.At, "unicast_src_ip", "the instance stays in FAULT until the host has this address")
	}

	for _, vip := range slices.Concat(in.VIPs, in.Excluded) {
		subnet := !vip.Prefix.IsSingleIP()
		is4 := vip.Prefix.Addr().Is4()

		if in.HasVMAC() && vip.Device == in.Interface {
			list.Add("0.3.0", vip.At, "use_vmac", "a VIP whose dev is the instance's interface moves to the VMAC")
		}
		if subnet && is4 && !vip.Broadcast.IsValid() && !vip.BroadcastAuto {
			list.Add("0.3.0", vip.At, "virtual_ipaddress", "a VIP has a broadcast address only with brd")
		}
		if subnet && !is4 && vip.Preferred == nil {
			list.Add("0.3.0", vip.At, "virtual_ipaddress",
				"an IPv6 VIP is deprecated if the host has an address in its subnet")
		}
	}

	addRoutingCorrections(list, in.Routes, in.Rules)
}

func addRoutingCorrections(list *parse.NewEffects, routes []Route, rules []Rule) {
	const protocol = "routes and rules have protocol 68"
	for _, r := range routes {
		if r.Protocol == "" {
			list.Add("0.3.0", r.At, "", protocol)
		}
	}

	for _, r := range rules {
		if r.Protocol == "" {
			list.Add("0.3.0", r.At, "", protocol)
		}
		if r.Assigned {
			list.Add("0.3.0", r.At, "", "rules without a priority get 16384, 16383 and so on")
		}
	}
}
