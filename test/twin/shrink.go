package twin

import (
	"slices"
	"strings"
)

// A cut makes a scenario smaller.
type cut func(Scenario) Scenario

// essential are the keywords without which a block is invalid, or takes too long.
var essential = []string{
	"interface", "version", "advert_int", "virtual_router_id", "auth_type", "auth_pass", "script", "interval", "timeout", "file",
	"neighbor_ip", "min_rx", "min_tx", "multiplier", "global_defs", "script_user", "dynamic_interfaces", "unicast_src_ip",
}

// shrink returns a smaller scenario for which differs still reports true. It tries all cuts of a round side by side,
// because a run mostly waits, and then as many of the successful ones together as it can.
func shrink(s Scenario, differs func([]Scenario) []bool) Scenario {
	for _, round := range []func(Scenario) []cut{stepCuts, blockCuts, lineCuts, stepCuts} {
		var cuts []cut
		var trials []Scenario
		for _, c := range round(s) {
			if trial := c(s); trial.sound() {
				cuts = append(cuts, c)
				trials = append(trials, trial)
			}
		}

		var good []cut
		for i, ok := range differs(trials) {
			if ok {
				good = append(good, cuts[i])
			}
		}

		s = combine(s, good, differs)
	}

	return s
}

// combine applies all cuts if the difference survives that, and otherwise tries each half.
func combine(s Scenario, cuts []cut, differs func([]Scenario) []bool) Scenario {
	if len(cuts) == 0 {
		return s
	}

	trial := s
	for _, c := range cuts {
		trial = c(trial)
	}

	if trial.sound() && differs([]Scenario{trial})[0] {
		return trial
	}
	if len(cuts) == 1 {
		return s
	}

	return combine(combine(s, cuts[:len(cuts)/2], differs), cuts[len(cuts)/2:], differs)
}

// stepCuts returns cuts that each drop one step. They name a step by its distance from the
// end, and come in an order in which earlier cuts don't change that.
func stepCuts(s Scenario) []cut {
	var cuts []cut
	for back := len(s.Steps); back > 1; back-- {
		cuts = append(cuts, func(s Scenario) Scenario {
			i := len(s.Steps) - back
			steps := slices.Delete(slices.Clone(s.Steps), i, i+1)
			if s.Steps[i].Line == "start" && steps[i].Line == "reload" {
				steps[i].Line = "start"
			}
			return Scenario{s.Name, steps}
		})
	}

	return cuts
}

func blockCuts(s Scenario) []cut { return pathCuts(s, 1, 1) }

func lineCuts(s Scenario) []cut { return pathCuts(s, 2, 3) }

// pathCuts returns cuts that each drop a line or block from all files. It considers those between two depths.
func pathCuts(s Scenario, from, to int) []cut {
	var cuts []cut
	seen := map[string]bool{}
	for _, step := range s.Steps {
		for _, line := range step.File {
			parts := strings.Split(line, within)
			for depth := from; depth <= min(to, len(parts)); depth++ {
				path := strings.Join(parts[:depth], within)
				if seen[path] || slices.Contains(essential, strings.Fields(parts[depth-1])[0]) {
					continue
				}

				seen[path] = true
				cuts = append(cuts, func(s Scenario) Scenario {
					steps := slices.Clone(s.Steps)
					for i := range steps {
						steps[i].File = steps[i].File.without(path).resolved()
					}
					return Scenario{s.Name, steps}
				})
			}
		}
	}

	return cuts
}

// sound reports whether a cut has left a scenario that can be played, and whose instances have a VIP.
func (s Scenario) sound() bool {
	for _, step := range s.Steps {
		for _, head := range step.File.heads("vrrp_instance ") {
			in := step.File.block(head)
			if len(in.block("virtual_ipaddress")) == 0 || in.has("unicast_src_ip") != in.has("unicast_peer") {
				return false
			}
		}
	}

	return s.playable()
}
