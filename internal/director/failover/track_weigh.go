package failover

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// evaluate returns an instance's effective priority, and the reason for each failed tracker that puts it into FAULT.
func (t *trackers) evaluate(in *vrrpconf.Instance) vrrp.Tracked {
	result := vrrp.Tracked{Priority: in.Priority}
	if in.FaultNoPeer && len(in.Peers) == 0 {
		result.Faults = append(result.Faults, "it has no unicast_peer")
	}

	result.Deaf = t.awaitsSource(in)
	if result.Deaf {
		result.Faults = append(result.Faults, fmt.Sprintf("this host does not have %s, its unicast_src_ip", in.Source))
	}

	for _, list := range listsOf(t.tracks[in.Name]) {
		for _, tracked := range list.tracked {
			s := t.stateOf(list.kind, tracked.Name)
			if s.unknown {
				// A tracker without a weight may yet cause a fault, so the router waits for its result.
				if tracked.Weight == 0 {
					result.Waiting = true
				}
				continue
			}

			change, failed := weigh(list.kind, &tracked, s)
			result.Priority += change
			if failed {
				result.Faults = append(result.Faults, fmt.Sprintf("%s %s: %s", list.kind, tracked.Name, s.reason))
			}
		}
	}

	switch {
	case in.Priority == vrrp.OwnerPriority:
		result.Priority = vrrp.OwnerPriority
	case t.unable[in.Name] || t.cutOff[in.Name]:
		result.Priority = vrrp.LastResort
	default:
		// Weights must not produce the two priorities that have a special meaning.
		result.Priority = min(max(result.Priority, 1), vrrp.OwnerPriority-1)
	}

	return result
}

// A trackList is the trackers of one kind.
type trackList struct {
	kind    string
	tracked []vrrpconf.Tracked
}

func listsOf(t *vrrpconf.Track) [5]trackList {
	return [5]trackList{
		{kindInterface, t.Interfaces},
		{kindScript, t.Scripts},
		{kindFile, t.Files},
		{kindProcess, t.Processes},
		{kindBFD, t.BFD},
	}
}

func (t *trackers) stateOf(kind, name string) trackState {
	switch kind {
	case kindInterface:
		if link := t.links[name]; !link.Up {
			return trackState{reason: link.Reason}
		}
		return trackState{healthy: true, reason: "is up"}
	case kindScript:
		s := t.scripts[name]
		return trackState{healthy: s.healthy, unknown: s.unknown, reason: s.why}
	case kindFile:
		return t.files[name]
	case kindProcess:
		return t.processes[name]
	}

	if s, ok := t.sessions[name]; ok {
		return s
	}

	return trackState{reason: "its session has not come up yet"}
}

// maxFileChange is the most that a track_file adds to a priority or takes from it. If the file's
// value times its weight is below -maxFileChange, the virtual router goes into FAULT.
const maxFileChange = 253

// weigh returns what a tracker adds to the priority, or whether it causes a fault. A positive weight applies while the
// tracker is healthy, and a negative weight while it is not; reverse changes the sign of what is added. With weight 0
// an unhealthy tracker causes a fault, or with reverse a healthy tracker.
func weigh(kind string, tracked *vrrpconf.Tracked, s trackState) (change int, failed bool) {
	change = tracked.Weight
	if tracked.Reverse {
		change = -change
	}

	switch {
	case tracked.Weight == 0:
		return 0, s.healthy == tracked.Reverse
	case kind == kindFile && change*s.number < -maxFileChange:
		return 0, true
	case kind == kindFile:
		return min(change*s.number, maxFileChange), false
	case s.healthy == (tracked.Weight > 0):
		return change, false
	}

	return 0, false
}
