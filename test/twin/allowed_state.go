package twin

import (
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// This file has the allowances about the calls and FIFO lines for states and priorities.

type tracked = vrrpconf.Tracked

// isEvent reports whether the difference is in what has happened during the step, not in its result.
func (d difference) isEvent() bool {
	return d.kind() == "calls" || d.kind() == "fifo" || d.kind() == "moves"
}

// events returns the calls or FIFO lines in a value, without those that have one of the texts.
func events(value string, without ...string) []string {
	return slices.DeleteFunc(values(value), func(event string) bool {
		return slices.ContainsFunc(without, func(text string) bool { return strings.Contains(event, text) })
	})
}

// agreesWithout reports whether the events are the same, apart from those that have one of the texts.
func (d difference) agreesWithout(texts ...string) bool {
	return d.isEvent() && slices.Equal(events(d.keepalived, texts...), events(d.drover, texts...))
}

// keepalivedDoesMore reports whether keepalived's events are Drover's and some more.
func (d difference) keepalivedDoesMore() bool {
	theirs := values(d.keepalived)
	for _, event := range values(d.drover) {
		i := slices.Index(theirs, event)
		if i < 0 {
			return false
		}
		theirs = theirs[i+1:]
	}

	return d.isEvent()
}

// hasParted reports whether the twins disagree on an instance's state or priority.
func (m *moment) hasParted(name string) bool {
	return m.keepalived["state "+name] != m.drover["state "+name] ||
		m.keepalived["priority "+name] != m.drover["priority "+name]
}

// ownerRecovers covers the BACKUP through which keepalived takes an owner after a fault, or when it
// starts in a sync group.
func ownerRecovers(m *moment, d difference) bool {
	return d.agreesWithout("BACKUP", "notify_backup") && m.about(d, func(name string) bool {
		startsInGroup := m.step.File != nil && len(m.file.withGroup(name)) > 1
		return m.drover["priority "+name] == "255" && (m.before[1]["state "+name] == "FAULT" || startsInGroup)
	})
}

// initFail covers the first FAULT or priority of an instance whose script has init_fail. keepalived
// forgets that keyword when it reads the track_script line.
func initFail(m *moment, d difference) bool {
	withoutFault := difference{d.key, d.keepalived, strings.Join(events(d.drover, "FAULT ", "notify_fault"), ", ")}
	return m.step.Line == "start" && m.about(d, func(name string) bool {
		return slices.ContainsFunc(m.config.VRRP.Tracks()[name].Scripts, func(t tracked) bool {
			return m.file.block("vrrp_script "+t.Name).has("init_fail") &&
				(t.Weight != 0 && d.differsInPriorities() || t.Weight == 0 && withoutFault.differsInPriorities() ||
					t.Weight == 0 && t.Reverse && d.agreesWithout("BACKUP ", "notify_backup", "FAULT ", "notify_fault", "_PRIORITY "))
		})
	})
}

var lastNumber = regexp.MustCompile(` \d+$`)

// withoutPriorities returns a difference in events with only their states.
func (d difference) withoutPriorities() difference {
	states := func(value string) string {
		all := events(value, "_PRIORITY ")
		for i := range all {
			all[i] = lastNumber.ReplaceAllString(all[i], " N")
		}
		return strings.Join(all, ", ")
	}

	return difference{d.key, states(d.keepalived), states(d.drover)}
}

// differsInPriorities reports whether the events have the same states, and differ only in the priorities.
func (d difference) differsInPriorities() bool {
	states := d.withoutPriorities()
	return d.isEvent() && states.keepalived == states.drover
}

// setsPriority reports whether the step has changed an instance's priority, or has had keepalived
// add up its weights again.
func (m *moment) setsPriority(name string) bool {
	return m.before[1]["priority "+name] != m.drover["priority "+name] || m.step.File != nil && m.hasWeights(name)
}

// eitherPriority covers the order in which a change of the state and one of the priority are notified, if the same step
// causes both. Each program runs scripts and BFD sessions at its own pace.
func eitherPriority(m *moment, d difference) bool {
	hasState := len(events(d.drover, "_PRIORITY ")) > 0
	return hasState && d.differsInPriorities() && m.about(d, func(name string) bool {
		return m.before[1]["priority "+name] != m.drover["priority "+name] && m.hasWeights(name)
	})
}

func (m *moment) hasWeights(name string) bool {
	t := m.config.VRRP.Tracks()[name]
	return slices.ContainsFunc(slices.Concat(t.Interfaces, t.Scripts, t.Files, t.BFD), func(t tracked) bool {
		return t.Weight != 0
	})
}

// repeatedFault covers the FAULT that keepalived notifies for a member's first own fault, although its sync group has
// already put it into FAULT.
func repeatedFault(m *moment, d difference) bool {
	return d.keepalivedDoesMore() && d.agreesWithout("FAULT ", "notify_fault") && m.about(d, func(name string) bool {
		notified := m.before[1]["state "+name] == "FAULT" || d.drover != ""
		return m.drover["state "+name] == "FAULT" &&
			notified &&
			(len(m.file.withGroup(name)) > 1 || m.file.instance(name).has("unicast_src_ip"))
	})
}

// silentFault covers the members that keepalived has held in FAULT without a notification, while it
// waited for the first result of another member's script.
func silentFault(m *moment, d difference) bool {
	return m.step.File != nil && len(d.drover) > len(d.keepalived) && d.agreesWithout("FAULT ", "notify_fault") && m.about(d, func(name string) bool {
		return m.drover["state "+name] == "FAULT" && m.before[1]["state "+name] != "FAULT" && len(m.file.withGroup(name)) > 2 &&
			slices.ContainsFunc(m.config.VRRP.Tracks()[name].Scripts, func(t tracked) bool { return t.Weight == 0 })
	})
}

// tradedFault covers keepalived's moment in BACKUP when one result ends a member's fault, and begins another member's.
func tradedFault(m *moment, d difference) bool {
	return m.step.verb() != "reload" && d.keepalivedDoesMore() && d.agreesWithout("BACKUP ", "notify_backup", "FAULT ", "notify_fault") &&
		m.about(d, func(name string) bool {
			t := m.config.VRRP.Tracks()[name]
			return m.before[1]["state "+name] == "FAULT" && m.drover["state "+name] == "FAULT" && len(m.file.withGroup(name)) > 2 &&
				slices.ContainsFunc(slices.Concat(t.Scripts, t.Files, t.BFD), func(t tracked) bool { return t.Reverse })
		})
}

// faultyFile covers the weight of a file's last harmless value, which keepalived keeps while the file causes a fault.
func faultyFile(m *moment, d difference) bool {
	return (d.kind() == "priority" || d.differsInPriorities()) && m.about(d, func(name string) bool {
		return m.drover["state "+name] == "FAULT" && slices.ContainsFunc(m.config.VRRP.Tracks()[name].Files, func(t tracked) bool {
			return t.Weight != 0 &&
				strings.HasPrefix(m.step.Line, "write "+t.Name+" ") &&
				m.before[1]["priority "+name] != m.drover["priority "+name]
		})
	})
}
