package twin

import (
	"slices"
	"strings"
)

// This file has the allowances about reloads.

// atReload reports whether the step is a reload, and the difference concerns an instance for which
// is returns true. is gets the instance's name and its block before and after the reload.
func (m *moment) atReload(d difference, is func(name string, was, is File) bool) bool {
	return m.step.Line == "reload" &&
		m.about(d, func(name string) bool { return is(name, m.oldFile.instance(name), m.file.instance(name)) })
}

// isDetour reports whether a difference comes from keepalived taking an instance through BACKUP or
// FAULT. With nopreempt, a peer of lower priority then keeps the VIPs.
func (m *moment) isDetour(d difference) bool {
	return d.keepalivedDoesMore() || m.peerPriority() > 0 && m.about(d, func(name string) bool {
		keepalived, drover := m.states(name)
		return keepalived == "BACKUP" && drover == "MASTER" && m.file.instance(name).has("nopreempt")
	})
}

// isToggled reports whether a reload turns unicast or use_vmac on or off.
func isToggled(was, is File) bool {
	return len(was) > 0 &&
		(was.has("unicast_peer") != is.has("unicast_peer") || was.has("use_vmac") != is.has("use_vmac"))
}

// keptRunning covers an instance that keepalived deletes and starts again.
func keptRunning(m *moment, d difference) bool {
	return (d.isEvent() || m.isDetour(d)) &&
		m.atReload(d, func(_ string, was, is File) bool { return isToggled(was, is) })
}

// joinsGroup reports whether a reload gives an instance's sync group a member that keepalived starts in BACKUP.
func (m *moment) joinsGroup(name string, was, is File) bool {
	const id = "virtual_router_id"
	group := m.file.withGroup(name)
	return len(group) > 2 && (was.value(id) != is.value(id) || !slices.Equal(group, m.oldFile.withGroup(name)))
}

// keptMaster covers keepalived's detour when a sync group gets a member that is not MASTER yet.
func keptMaster(m *moment, d difference) bool { return m.isDetour(d) && m.atReload(d, m.joinsGroup) }

// lostAtReload covers a route that keepalived adds or replaces at a reload, deletes because the
// same reload ends its MASTER or starts a detour, and from then on believes to be there.
func lostAtReload(m *moment, d difference) bool {
	if d.kind() != "route" || strings.Count(d.keepalived, "type") >= strings.Count(d.drover, "type") {
		return false
	}

	load := m.history.last("start", "reload")
	return m.atReload(d, func(name string, was, is File) bool {
		return m.joinsGroup(name, was, is) || isToggled(was, is) && len(m.file.withGroup(name)) > 2
	}) || load+1 < len(m.past) && slices.ContainsFunc(m.file.resources(), func(r resource) bool {
		was, is := m.past[load], m.past[load+1]
		return r.key == d.key && was["state "+r.owner] == "MASTER" && is["state "+r.owner] != "MASTER"
	})
}

// awaitedScript covers the BACKUP in which keepalived starts an instance at a reload, before a new script has failed.
func awaitedScript(m *moment, d difference) bool {
	return d.keepalivedDoesMore() && d.agreesWithout("BACKUP ", "notify_backup", "FAULT ", "notify_fault") && m.atReload(d, func(name string, _, _ File) bool {
		return m.drover["state "+name] == "FAULT" && slices.ContainsFunc(m.config.VRRP.Tracks()[name].Scripts, func(t tracked) bool {
			return t.Weight == 0 && !m.oldFile.has("track_script"+within+t.Name)
		})
	})
}

// newLength covers the detour that keepalived takes because it mistakes its own removal of an IPv6
// VIP for someone else's.
func newLength(m *moment, d difference) bool {
	return m.isDetour(d) && m.atReload(d, func(name string, _, _ File) bool {
		return slices.ContainsFunc(m.file.resources(), func(is resource) bool {
			return is.owner == name && is.kind == "address" && slices.ContainsFunc(m.oldFile.resources(), func(was resource) bool {
				return was.prefix.Addr() == is.prefix.Addr() && was.prefix != is.prefix
			})
		})
	})
}

// renamedVMAC covers the VIPs that keepalived deletes with the old VMAC, and does not add to the new one.
func renamedVMAC(m *moment, d difference) bool {
	lost := d.keepalived == "" && !d.isEvent() || d.kind() == "moves"
	return lost && m.atReload(d, func(_ string, was, is File) bool {
		return was.has("use_vmac") && is.has("use_vmac") && was.value("use_vmac") != is.value("use_vmac")
	})
}

// repeatedPriority covers the lines that keepalived writes because it computes each priority anew,
// from the configured one and before it knows the state.
func repeatedPriority(m *moment, d difference) bool {
	return d.kind() == "fifo" && d.agreesWithout("_PRIORITY ") && m.atReload(d, func(name string, _, _ File) bool {
		key := "priority " + name
		if changes := len(values(d.drover)) > len(events(d.drover, "_PRIORITY ")); changes {
			return m.before[1][key] != m.drover[key]
		}
		return strings.Contains(d.keepalived, "BACKUP_PRIORITY ")
	})
}

// trackers returns the lines of a block such as track_script, of an instance and of its sync group.
func (f File) trackers(instance, block string) (own, ofGroup File) {
	own = f.instance(instance).block(block)
	if names := f.withGroup(instance); len(names) > 1 {
		ofGroup = f.block("vrrp_sync_group " + names[0]).block(block)
	}
	return own, ofGroup
}

func trackerName(line string) string { return strings.Fields(line)[0] }

// forgottenReverse covers a script's weight that keepalived has applied without reverse at a
// reload. The limits of a priority can hide the error until a later step.
func forgottenReverse(m *moment, d difference) bool {
	return m.sinceLoad().has("reload") && m.about(d, func(name string) bool {
		return slices.ContainsFunc(m.config.VRRP.Tracks()[name].Scripts, func(t tracked) bool { return t.Reverse }) &&
			m.hasParted(name)
	})
}

// countedTwice covers a script or BFD session that keepalived has counted for the instance and for
// its group, at a start or reload. Afterwards it counts changes only once, so the error stays.
func countedTwice(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		return (m.step.File != nil || m.hasParted(name)) && slices.ContainsFunc([]string{"track_script", "track_bfd"}, func(block string) bool {
			own, ofGroup := m.file.trackers(name, block)
			return slices.ContainsFunc(own, func(line string) bool { return ofGroup.has(trackerName(line)) })
		})
	})
}

// secondFault covers the FAULT for an instance that a reload deletes or replaces while it is in FAULT.
func secondFault(m *moment, d difference) bool {
	return m.step.Line == "reload" && strings.Count(d.drover, "FAULT ") > strings.Count(d.keepalived, "FAULT ") && d.agreesWithout("FAULT ") &&
		slices.ContainsFunc(m.oldFile.instances(), func(name string) bool {
			const id = "virtual_router_id"
			return m.before[1]["state "+name] == "FAULT" &&
				m.oldFile.instance(name).value(id) != m.file.instance(name).value(id) &&
				m.concerns(d, name)
		})
}

// replaced covers an instance with a new virtual_router_id. keepalived notifies the new one's FAULT
// and priority before the old one's end, and drops the VIPs for a moment even if the new one is an
// owner.
func replaced(m *moment, d difference) bool {
	sorted := func(value string) []string { return slices.Sorted(slices.Values(values(value))) }
	reordered := d.kind() == "fifo" && slices.Equal(sorted(d.keepalived), sorted(d.drover))

	return m.atReload(d, func(name string, was, is File) bool {
		const id = "virtual_router_id"
		return len(was) > 0 && was.value(id) != is.value(id) &&
			(reordered || d.kind() == "moves" && d.keepalivedDoesMore() && m.drover["priority "+name] == "255")
	})
}

// steadyGroup covers a sync group whose MASTER a reload replaces with an owner. keepalived takes the
// group through BACKUP. In Drover the group stays MASTER, so there is nothing to notify.
func steadyGroup(m *moment, d difference) bool {
	return d.isEvent() && d.drover == "" && m.atReload(d, func(name string, was, is File) bool {
		const id = "virtual_router_id"
		group := m.file.withGroup(name)[0]
		isOfGroup := group != name && (d.object() == group || strings.HasSuffix(d.key, `"`+group+`"`))
		staysMaster := m.before[1]["state "+name] == "MASTER" && m.drover["state "+name] == "MASTER"

		return isOfGroup && staysMaster && was.value(id) != is.value(id) && m.drover["priority "+name] == "255"
	})
}

// strayVIP covers a new VIP that keepalived holds for a moment, although the same reload puts its instance into FAULT.
func strayVIP(m *moment, d difference) bool {
	return d.kind() == "moves" && strings.HasSuffix(d.keepalived, "added, removed") && d.keepalivedDoesMore() &&
		m.atReload(d, func(name string, _, _ File) bool {
			return m.before[1]["state "+name] == "MASTER" && m.drover["state "+name] == "FAULT"
		})
}

// keptReader covers keepalived's restart of a notify_fifo_script that a reload has not changed.
func keptReader(m *moment, d difference) bool {
	return m.step.Line == "reload" &&
		d.keepalived == "reader" &&
		d.drover == "" &&
		m.oldFile.has("fifo_script") &&
		m.oldFile.has(d.object())
}
