package vrrpconf

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A TrackGroup is a track_group block: the instances that go to FAULT when the interface of a static address, route or
// rule fails.
type TrackGroup struct {
	At      syntax.Position
	Name    string
	Members []string
}

var trackGroupKeywords = keyword.Table[Builder]{
	parse.Row("group", "the names of its instances", func(b *Builder, s *syntax.Statement) {
		g := &b.result.TrackGroups[len(b.result.TrackGroups)-1]
		g.Members = append(g.Members, b.ListedWords(s)...)
	}),
}

func (b *Builder) readTrackGroup(s *syntax.Statement) {
	name := b.Text(s)
	switch groups := b.result.TrackGroups; {
	case name == "":
	case slices.ContainsFunc(groups, func(g TrackGroup) bool { return g.Name == name }):
		b.Errorf(s, "%s is already defined: this one is ignored", name)
	default:
		b.result.TrackGroups = append(groups, TrackGroup{At: s.At, Name: name})
		parse.BlockOrEmpty(b, "track_group", trackGroupKeywords, s)
	}
}

// finishTrackGroups reports each member of a track_group that is not a vrrp_instance. It reports a note, not an error,
// because keepalived -t accepts such a file.
func (b *Builder) finishTrackGroups() {
	for _, g := range b.result.TrackGroups {
		for _, name := range g.Members {
			if !slices.ContainsFunc(b.instances, func(i *instanceBuild) bool { return i.Name == name }) {
				b.Findings = append(b.Findings, syntax.Finding{
					At:       g.At,
					Severity: syntax.Note,
					Keyword:  "track_group",
					Reason:   g.Name + ": vrrp_instance " + name + " does not exist",
				})

				b.Ignore(g.At, "track_group", "%s: vrrp_instance %s does not exist", g.Name, name)
			}
		}
	}
}

// StaticDevice returns the interface of a static address.
func (v *VRRP) StaticDevice(a *VIP) string { return cmp.Or(a.Device, v.Defaults.Interface, "eth0") }

// staticInterfaces returns the interfaces that each instance tracks through track_groups, by the instance's name. As in
// keepalived, a rule counts only by its iif.
func (v *VRRP) staticInterfaces() map[string][]Tracked {
	members := map[string][]string{}
	for _, g := range v.TrackGroups {
		members[g.Name] = g.Members
	}

	all := map[string][]Tracked{}
	add := func(at syntax.Position, group, device string, noTrack bool) {
		if device == "" || noTrack {
			return
		}
		for _, name := range members[group] {
			all[name] = append(all[name], Tracked{At: at, Name: device})
		}
	}

	for _, a := range v.StaticAddresses {
		add(a.At, a.TrackGroup, v.StaticDevice(&a), a.NoTrack)
	}

	for _, r := range v.StaticRoutes {
		add(r.At, r.TrackGroup, r.Device, r.NoTrack)
	}

	for _, r := range v.StaticRules {
		for n := 1; n < len(r.Args); n++ {
			if option := r.Args[n-1]; option == "iif" || option == "dev" {
				add(r.At, r.TrackGroup, r.Args[n], r.NoTrack)
			}
		}
	}

	return all
}
