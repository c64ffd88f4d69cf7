package vrrpconf

import (
	"os/exec"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// finishTracked drops the tracker weights of instances with priority 255, and any track_interface that names an
// instance's own interface.
func (b *Builder) finishTracked() {
	for _, i := range b.instances {
		if i.Priority == vrrp.OwnerPriority {
			b.dropWeights(i, false)
		}

		i.Track.Interfaces = slices.DeleteFunc(i.Track.Interfaces, func(t Tracked) bool {
			if t.Name == i.Interface {
				b.Warn(i.At, "track_interface", "%s: %s is its own interface, which is always tracked", i.Name, t.Name)
				if i.DontTrackDevice {
					b.dropped = append(b.dropped, droppedTracker{t, trackedInterface, i.Name, "it has dont_track_primary"})
				}
			}

			return t.Name == i.Interface
		})
	}
}

// dropScripts removes missing or insecure vrrp_scripts from everything that tracks them.
func (b *Builder) dropScripts() {
	if len(b.instances) == 0 {
		return
	}

	for _, s := range b.result.Scripts {
		program := s.Script.Command[0]
		if strings.HasPrefix(program, "<") {
			continue // This is shell syntax, so keepalived does not look the program up.
		}

		_, missing := exec.LookPath(program)
		insecure := b.options.Insecure(program, s.Script.User)
		switch {
		case missing != nil:
			b.Warn(s.At, "vrrp_script", "%s: %s can't be run: it is ignored", s.Name, program)
		case insecure != nil:
			b.Warn(s.At, "vrrp_script", "%s: %s will not be run: %v: it is ignored", s.Name, program, insecure)
		default:
			continue
		}

		if wasTracked := b.untrackScript(s.Name); wasTracked {
			b.leaveOutScript(&s, insecure)
		}
	}
}

// untrackScript removes a script from all instances and sync groups, and reports whether any of them tracked it.
func (b *Builder) untrackScript(name string) (wasTracked bool) {
	isScript := func(t Tracked) bool { return t.Name == name }
	untrack := func(track *Track) {
		wasTracked = wasTracked || slices.ContainsFunc(track.Scripts, isScript)
		track.Scripts = slices.DeleteFunc(track.Scripts, isScript)
	}

	for _, i := range b.instances {
		untrack(&i.Track)
	}
	for _, g := range b.groups {
		untrack(&g.Track)
	}

	return wasTracked
}

// dropWeights removes the weighted trackers of an instance whose priority must not change, because
// it is in a sync group or has priority 255. The exceptions follow keepalived. A track_file with
// the default weight stays, with weight 0. Tracked processes keep their weights. So do tracked
// interfaces if the instance is in a sync group: keepalived warns that it ignores their weights,
// but applies them.
func (b *Builder) dropWeights(i *instanceBuild, inGroup bool) {
	why, advice := "with priority 255", "set weight 0"
	if inGroup {
		why = "in a sync group"
		advice = "set weight 0, or sync_group_tracking_weight"
	}

	drop := func(kind *tracker, list *[]Tracked, stays func(Tracked) bool) {
		var remaining []Tracked
		for _, t := range *list {
			switch {
			case t.Weight == 0:
			case stays(t):
				b.Warn(i.At, "vrrp_instance", "%s: %s has a weight, which has no effect %s", i.Name, t.Name, why)
				t.Weight = 0
			default:
				b.Warn(i.At, "vrrp_instance", "%s: %s has a weight, so it is ignored %s: %s",
					i.Name, t.Name, why, advice)
				b.dropped = append(b.dropped, droppedTracker{t, kind, i.Name, "a weight has no effect " + why + ": " + advice})
				b.result.Corrected.Add("0.3.0", t.At, kind.keyword,
					"a weighted tracker is ignored "+why+"; it counted as weight 0")
				continue
			}

			remaining = append(remaining, t)
		}

		*list = remaining
	}

	never := func(Tracked) bool { return false }
	if !inGroup {
		drop(trackedInterface, &i.Track.Interfaces, never)
	}

	for _, t := range i.Track.Interfaces {
		if t.Weight != 0 {
			b.Warn(i.At, "vrrp_instance", "%s: %s has a weight, so its failure may not move the sync group: %s",
				i.Name, t.Name, advice)
			b.result.Corrected.Add("0.3.0", t.At, "track_interface",
				"a member of a sync group applies the weight; it went to FAULT")
		}
	}

	drop(trackedScript, &i.Track.Scripts, never)
	drop(trackedFile, &i.Track.Files, func(t Tracked) bool { return t.Weight == 1 })
	drop(trackedBFD, &i.Track.BFD, never)
}

func clearWeights(t *Track, warn func(Tracked)) {
	for _, list := range []*[]Tracked{&t.Interfaces, &t.Scripts, &t.Files, &t.Processes, &t.BFD} {
		for n := range *list {
			if k := &(*list)[n]; k.Weight != 0 {
				warn(*k)
				k.Weight = 0
			}
		}
	}
}
