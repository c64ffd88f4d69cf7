package vrrpconf

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Tracks returns everything that each instance tracks, by the instance's name: its own track
// blocks, the interfaces of its addresses, routes and rules and of its track_groups, and the track
// blocks of its sync group. The instance's own interface is left out, unless the instance has
// dont_track_primary and one of these sources names that interface.
//
// As in keepalived, a tracker that is named twice counts once. Weight 0 wins; otherwise the group's weight does.
func (v *VRRP) Tracks() map[string]*Track {
	groups := map[string]*Track{}
	for i := range v.Groups {
		for _, name := range v.Groups[i].Members {
			groups[name] = &v.Groups[i].Track
		}
	}

	bases := v.vmacBases()
	static := v.staticInterfaces()
	all := make(map[string]*Track, len(v.Instances))
	for n := range v.Instances {
		in := &v.Instances[n]
		group := cmp.Or(groups[in.Name], &Track{})
		interfaces := slices.Concat(in.Track.Interfaces, in.usedInterfaces(bases), static[in.Name], group.Interfaces)
		for i := range interfaces { // the director creates a VMAC, so only the interface below it can fail
			interfaces[i].Name = cmp.Or(bases[interfaces[i].Name], interfaces[i].Name)
		}

		all[in.Name] = &Track{
			Interfaces: slices.DeleteFunc(merged(interfaces), func(t Tracked) bool {
				return t.Name == in.Interface && !in.DontTrackDevice
			}),
			Scripts:   merged(in.Track.Scripts, group.Scripts),
			Files:     merged(in.Track.Files, group.Files),
			Processes: merged(in.Track.Processes, group.Processes),
			BFD:       merged(in.Track.BFD, group.BFD),
		}
	}

	return all
}

// merged joins lists of tracked items, such as the lines of track_script blocks. If a name occurs twice, the later item
// replaces the earlier one, unless the earlier one has weight 0.
func merged(lists ...[]Tracked) (all []Tracked) {
	at := map[string]int{}
	for _, t := range slices.Concat(lists...) {
		if i, ok := at[t.Name]; !ok {
			at[t.Name] = len(all)
			all = append(all, t)
		} else if all[i].Weight != 0 {
			all[i] = t
		}
	}

	return all
}

// vmacBases maps the name of each VMAC and IPVLAN to its underlying interface.
func (v *VRRP) vmacBases() map[string]string {
	bases := map[string]string{}
	for i := range v.Instances {
		in := &v.Instances[i]
		if in.VMAC == nil {
			continue
		}
		if in.VMAC.Name != "" {
			bases[in.VMAC.Name] = in.Interface
		}

		for base, name := range in.VMAC.On {
			bases[name] = base
		}
	}

	return bases
}

// usedInterfaces returns the interfaces that the instance's addresses, routes and rules name, unless they have
// no_track. It skips addresses on the instance's own interface, so that they don't override dont_track_primary.
func (i *Instance) usedInterfaces(bases map[string]string) (all []Tracked) {
	add := func(at syntax.Position, name string) {
		if name != "" {
			all = append(all, Tracked{At: at, Name: name})
		}
	}

	for _, v := range slices.Concat(i.VIPs, i.Excluded) {
		if !v.NoTrack && cmp.Or(bases[v.Device], v.Device) != i.Interface {
			add(v.At, v.Device)
		}
	}

	for _, r := range i.Routes {
		// A route with several next hops still works when one of their interfaces fails.
		if !slices.Contains(r.Words, "no_track") && !slices.Contains(r.Words, "nexthop") {
			add(r.At, r.Device)
		}
	}

	for _, r := range i.Rules {
		for n := 1; n < len(r.Words) && !slices.Contains(r.Words, "no_track"); n++ {
			if option := r.Words[n-1]; option == "iif" || option == "oif" || option == "dev" {
				add(r.At, r.Words[n])
			}
		}
	}

	return all
}
