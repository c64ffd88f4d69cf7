package config

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Changes returns a finding for each way in which this file acts differently than in an older release, such as "0.2.0". It
// points to the first line affected. A keyword that did nothing there gets a warning, and all else a note. The upgrade steps
// in CHANGELOG.md have the whole list.
func (c *Config) Changes(older string) (all []syntax.Finding) {
	add := func(severity syntax.Severity, effects []parse.NewEffect) {
		for _, e := range effects {
			reason := "unlike in " + older + ", " + e.Effect
			if isBefore(older, e.Release) && !slices.ContainsFunc(all, func(f syntax.Finding) bool { return f.Reason == reason }) {
				all = append(all, syntax.Finding{At: e.At, Severity: severity, Keyword: e.Keyword, Reason: reason, Advice: true})
			}
		}
	}
	add(syntax.Warning, c.newEffects)
	add(syntax.Note, c.corrections())
	return all
}

// isBefore compares two versions by their three numbers. A version without them is before none.
func isBefore(version, other string) bool {
	var a, b [3]int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &a[0], &a[1], &a[2])
	_, _ = fmt.Sscanf(other, "%d.%d.%d", &b[0], &b[1], &b[2]) // ours are well-formed
	return err == nil && slices.Compare(a[:], b[:]) < 0
}

// corrections lists the lines that have always acted, but whose meaning a release has changed.
type corrections []parse.NewEffect

// in returns a function that adds a change of the release, if it applies.
func (l *corrections) in(release string) func(applies bool, at syntax.Position, keyword, effect string) {
	return func(applies bool, at syntax.Position, keyword, effect string) {
		if applies {
			*l = append(*l, parse.NewEffect{At: at, Keyword: keyword, Release: release, Effect: effect})
		}
	}
}

func (c *Config) corrections() corrections {
	l := slices.Clone(c.corrected)
	l.trackers(&c.VRRP)
	l.routing(c.VRRP.StaticRoutes, c.VRRP.StaticRules)
	for i := range c.VRRP.Instances {
		l.instance(&c.VRRP, &c.VRRP.Instances[i])
	}
	for i := range c.VirtualServers {
		l.pool(&c.VirtualServers[i])
	}
	add := l.in("0.3.0")
	for _, s := range c.notifyScripts() {
		add(true, s.At, "", "a notify script is not killed after a minute")
	}
	for _, w := range c.Drover.Webhooks {
		add(true, w.At, "webhook", "problems are sent too, and a redirect other than 307 or 308 is a failure")
	}
	return l
}

func (l *corrections) trackers(v *VRRP) {
	add, tracks, used := l.in("0.3.0"), v.Tracks(), map[string]bool{}
	for i := range v.Instances {
		track := tracks[v.Instances[i].Name]
		for _, list := range track.lists() {
			for _, t := range list.lines {
				add(t.Reverse && t.Weight != 0, t.At, list.kind.keyword, "reverse changes the sign of the weight, not when it is added")
			}
		}
		for _, t := range track.Scripts {
			used[t.Name] = true
			add(t.Weight == 0, t.At, "track_script", "the instance waits for the first result of a script with weight 0")
		}
		for _, t := range track.Files {
			add(true, t.At, "track_file", `a file counts by the number at its start, so "1 new kernel" is 1`)
		}
	}
	for _, s := range v.Scripts {
		add(!used[s.Name], s.At, "vrrp_script", "a script that no instance tracks does not run")
	}
	for _, p := range v.Processes {
		add(p.Match == "any" && !p.FullCommand, p.At, "vrrp_track_process", "process matches the name that ps -e shows")
		add(p.Match == "exact", p.At, "vrrp_track_process", "parameters must match exactly, unless you set param_match")
		add(p.Match == "initial" || p.Match == "partial", p.At, "vrrp_track_process", "param_match initial and partial have swapped their meanings")
	}
	for _, g := range v.TrackGroups {
		add(true, g.At, "track_group", "its instances go to FAULT when the interface of a static address, route or rule fails")
	}
}

func (l *corrections) instance(v *VRRP, in *Instance) {
	add := l.in("0.3.0")
	for _, t := range in.usedInterfaces(v.vmacBases()) {
		add(t.Name != in.Interface, t.At, "", "the instance goes to FAULT when the interface of a VIP, route or rule fails, unless the line has no_track")
	}
	add(len(in.Peers) > 0 && in.Source.IsValid(), in.At, "unicast_src_ip", "the instance stays in FAULT until the host has this address")
	for _, vip := range slices.Concat(in.VIPs, in.Excluded) {
		subnet, is4 := !vip.Prefix.IsSingleIP(), vip.Prefix.Addr().Is4()
		add(in.HasVMAC() && vip.Device == in.Interface, vip.At, "use_vmac", "a VIP whose dev is the instance's interface moves to the VMAC")
		add(subnet && is4 && !vip.Broadcast.IsValid() && !vip.BroadcastAuto, vip.At, "virtual_ipaddress", "a VIP has a broadcast address only with brd")
		add(subnet && !is4 && vip.Preferred == nil, vip.At, "virtual_ipaddress", "an IPv6 VIP is deprecated if the host has an address in its subnet")
	}
	l.routing(in.Routes, in.Rules)
}

func (l *corrections) routing(routes []Route, rules []Rule) {
	const protocol = "routes and rules have protocol 68"
	add := l.in("0.3.0")
	for _, r := range routes {
		add(r.Protocol == "", r.At, "", protocol)
	}
	for _, r := range rules {
		add(r.Protocol == "", r.At, "", protocol)
		add(r.Assigned, r.At, "", "rules without a priority get 16384, 16383 and so on")
	}
}

func (l *corrections) pool(v *VirtualServer) {
	const notifies = "quorum_down, notify_down and notify_up run in more cases at a reload or stop"
	l.in("0.4.0")(v.QuorumDown != nil, v.At, "virtual_server", notifies)
	for _, t := range v.Discover {
		l.in("0.4.0")(true, t.At, "discover", "a server that leaves the list keeps its open connections, and a dubbo-go provider with weight=0 serves")
	}
	add := l.in("0.3.0")
	for i := range v.RealServers {
		r := &v.RealServers[i]
		l.in("0.4.0")(r.NotifyDown != nil || r.NotifyUp != nil, r.At, "real_server", notifies)
		for j := range r.Checks {
			c := &r.Checks[j]
			add(c.Dialog != nil && c.Dialog.Receive != "", r.At, c.Keyword(), "receive sees the whole answer, so anchor a pattern for the first value")
			add(c.Kind == checker.KindFile, r.At, c.Keyword(), "a FILE_CHECK counts from the start")
		}
	}
}

// NewEffects returns the lines whose keywords began to act after the first release, in the order in which they were read.
func (c *Config) NewEffects() []parse.NewEffect { return slices.Clone(c.newEffects) }
