package twin

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// This file has the allowances about links, addresses, routes and rules that go away.

// restored covers keepalived's detour after someone has deleted what a MASTER holds, and what it does not restore.
func restored(m *moment, d difference) bool {
	lost := slices.ContainsFunc(slices.Concat(m.oldFile.resources(), m.file.resources()), func(r resource) bool {
		if !r.explains(d) || !slices.ContainsFunc(m.history.Steps, r.isHitBy) {
			return false
		}
		lacks := r.isOn(m.drover) && !r.isOn(m.keepalived)
		lacked := r.isOn(m.before[1]) && !r.isOn(m.before[0])
		return lacks || d.isEvent() && (lacked || r.owner == "" && r.isHitBy(m.step))
	})

	return lost || m.isDetour(d) && m.about(d, func(name string) bool {
		return slices.ContainsFunc(m.file.resources(), func(r resource) bool {
			return r.owner == name && r.isOn(m.before[0]) && r.isHitBy(m.step)
		})
	})
}

// backByDetour covers a deleted resource with no_track, which keepalived adds again at the end of
// its detour for another.
func backByDetour(m *moment, d difference) bool {
	return slices.ContainsFunc(m.file.resources(), func(r resource) bool {
		return r.explains(d) && m.staysDeleted(r) && r.isOn(m.keepalived)
	})
}

// leaseOnDownLink covers the moment until Drover restores an IPv6 VIP. keep_addr_on_down keeps only
// permanent addresses.
func leaseOnDownLink(m *moment, d difference) bool {
	return d.kind() == "moves" && d.drover == "removed, added" && slices.ContainsFunc(m.file.resources(), func(r resource) bool {
		return r.explains(d) && r.prefix.Addr().Is6() && m.step.Line == "ip link set "+r.device+" down"
	})
}

// missingLink covers an instance with dont_track_primary that keepalived keeps out of FAULT
// although its interface is gone.
func missingLink(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		in := m.file.instance(name)
		keepalived, drover := m.states(name)
		return in.has("dont_track_primary") &&
			m.drover["link "+in.value("interface")] == "" &&
			drover == "FAULT" &&
			keepalived != drover
	})
}

// noLinkLocal covers an IPv6 instance with dont_track_primary and a VMAC, whose interface is down.
// keepalived keeps the VMAC's link-local address and stays as it is, although it can't send
// adverts.
func noLinkLocal(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		in := m.file.instance(name)
		keepalived, drover := m.states(name)
		return in.has("dont_track_primary") && in.has("use_vmac") && in.block("virtual_ipaddress").has(":") &&
			m.drover["link "+in.value("interface")] == "down" && drover == "FAULT" && keepalived != drover
	})
}

// lateLinkLocal covers an IPv6 instance with a VMAC, whose interface had no link-local address when
// keepalived read its file. keepalived counts that as a fault, and does not take it back when the
// address arrives. 2.3.3 does, unless vmac_xmit_base is set.
func lateLinkLocal(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		in := m.file.instance(name)
		keepalived, drover := m.states(name)
		return in.has("use_vmac") && in.block("virtual_ipaddress").has(":") && (in.has("vmac_xmit_base") || m.version == "v2.2.7") &&
			keepalived == "FAULT" && drover != keepalived && m.loadedWithoutLinkLocal(in.value("interface"))
	})
}

// loadedWithoutLinkLocal reports whether a link lacked its link-local address at the last start or
// reload. Linux removes that address when the link is set down, and adds it with the next carrier.
func (m *moment) loadedWithoutLinkLocal(link string) bool {
	for i := m.history.last("start", "reload"); i > 0; i-- {
		if state := m.past[i]["link "+link]; state != "no carrier" {
			return state != "up"
		}
	}
	return false
}

// stuckAfterPlug covers an instance that stays in BACKUP or FAULT after its interface was created
// again. keepalived 2.2.7 opens no new socket for an instance that has any of its flags set, and
// both versions lose count of a VMAC's faults.
func stuckAfterPlug(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		in := m.file.instance(name)
		keepalived, drover := m.states(name)
		if d.key == "state "+name && keepalived == "BACKUP" && drover == "FAULT" { // a new socket hides the sync group's fault
			return m.step.Line == "plug "+in.value("interface") && len(m.file.withGroup(name)) > 2
		}

		hasFlag := slices.ContainsFunc([]string{"nopreempt", "promote_secondaries", "dont_track_primary", "unicast_peer"}, in.has)
		return m.sinceLoad().has("plug "+in.value("interface")) && slices.Index(ranks, keepalived) < slices.Index(ranks, drover) &&
			(in.has("use_vmac") || hasFlag && m.version == "v2.2.7")
	})
}

// forgottenFault covers an instance with dont_track_primary that keepalived 2.2.7 takes out of FAULT
// when its interface is created again, although its BFD session is still down.
func forgottenFault(m *moment, d difference) bool {
	return m.version == "v2.2.7" && m.about(d, func(name string) bool {
		in := m.file.instance(name)
		keepalived, drover := m.states(name)
		return in.has("dont_track_primary") && in.has("track_bfd") &&
			m.step.Line == "plug "+in.value("interface") &&
			keepalived == "BACKUP" && drover == "FAULT"
	})
}

// twiceAfterPlug covers the second BACKUP that keepalived 2.3.3 notifies at the end of a fault, if a
// tracked interface was created again meanwhile.
func twiceAfterPlug(m *moment, d difference) bool {
	isRepeated := d.isEvent() && slices.Equal(slices.Compact(values(d.keepalived)), values(d.drover))
	wasPlugged := func(t tracked) bool { return m.sinceLoad().has("plug " + t.Name) }

	return m.version == "v2.3.3" && isRepeated && m.about(d, func(name string) bool {
		return m.before[1]["state "+name] == "FAULT" && slices.ContainsFunc(m.config.VRRP.Tracks()[name].Interfaces, wasPlugged)
	})
}

// deafAfterPlug covers an instance that has received nothing since its interface was created again,
// and finds the other MASTER when a reload opens new sockets.
func deafAfterPlug(m *moment, d difference) bool {
	earlier := Scenario{Steps: m.history.Steps[:len(m.history.Steps)-1]}.since("start", "reload")
	return d.keepalivedDoesMore() && d.agreesWithout("RX_LOWER_PRI", "rx_lower_pri") &&
		m.atReload(d, func(_ string, was, _ File) bool { return earlier.has("plug " + was.value("interface")) })
}

// earlyRecovery covers an instance that keepalived 2.3.3 takes out of FAULT when one of two failed
// interfaces has returned. It has one flag for all interfaces. Another fault can hide the error
// until a later step.
func earlyRecovery(m *moment, d difference) bool {
	return m.version == "v2.3.3" && m.about(d, func(name string) bool {
		keepalived, drover := m.states(name)
		used := []string{m.file.instance(name).value("interface")}
		for _, t := range m.config.VRRP.Tracks()[name].Interfaces {
			used = append(used, t.Name)
		}

		hasReturned := func(link string) bool {
			return m.sinceLoad().has("set "+link+" up") || m.sinceLoad().has("plug "+link)
		}
		return drover == "FAULT" && keepalived != drover && slices.ContainsFunc(used, hasReturned) &&
			slices.ContainsFunc(used, func(link string) bool { return m.drover["link "+link] != "up" })
	})
}

// lacksOwnAddress reports whether the host's own IPv4 address is missing from a link.
func (m *moment) lacksOwnAddress(link string) bool {
	return m.drover["address "+networks4[link].prefix+"1"+networks4[link].length] == ""
}

// staticSource covers an instance that keepalived puts into FAULT when the only IPv4 address left on its interface is a
// static_ipaddress. keepalived does not see the addresses that it adds itself.
func staticSource(m *moment, d difference) bool {
	return m.about(d, func(name string) bool {
		link := m.file.instance(name).value("interface")
		keepalived, drover := m.states(name)
		return keepalived == "FAULT" &&
			drover != keepalived &&
			m.lacksOwnAddress(link) &&
			m.file.block("static_ipaddress").has(networks4[link].prefix)
	})
}

// missingSource covers an instance whose unicast_src_ip was missing when keepalived 2.2.7 opened
// its socket. It stays in FAULT until the next reload; if it was MASTER, keepalived crashes. 2.3.3
// does not look for the address.
func missingSource(m *moment, d difference) bool {
	lacks := func(name string) bool {
		return slices.ContainsFunc(m.config.VRRP.Instances, func(in vrrpconf.Instance) bool {
			return in.Name == name && m.lacksSourceOf(&in)
		})
	}

	if m.version != "v2.2.7" {
		return m.about(d, func(name string) bool {
			keepalived, drover := m.states(name)
			return lacks(name) && drover == "FAULT" && keepalived != drover
		})
	}

	if m.step.Line == "reload" && m.before[0]["running"] != m.keepalived["running"] {
		return slices.ContainsFunc(m.file.instances(), lacks)
	}

	return m.about(d, func(name string) bool {
		in := m.file.instance(name)
		link := in.value("interface")
		keepalived, drover := m.states(name)
		returned := m.sinceLoad().has("ip address add "+networks4[link].prefix) || m.sinceLoad().has("plug "+link)
		return in.has("unicast_src_ip") && (lacks(name) || returned) && keepalived == "FAULT" && drover != keepalived
	})
}

// lostOwnAddress covers the host's own address, which keepalived deletes together with an address
// of the file that has come first in its subnet, and all that depends on it.
func lostOwnAddress(m *moment, d difference) bool {
	return slices.ContainsFunc(links, func(link string) bool {
		own := resource{kind: "address", prefix: parsePrefix(networks4[link].prefix + "1" + networks4[link].length)}
		own.key = "address " + own.prefix.String()
		if m.keepalived[own.key] != "" ||
			m.drover[own.key] == "" ||
			!m.history.has("ip address add "+own.prefix.String()) {
			return false
		}

		return own.explains(d) || d.key == defaultRoute && d.keepalived == "" ||
			slices.ContainsFunc(m.file.resources(), func(r resource) bool {
				return r.device == link && r.explains(d)
			}) ||
			m.about(d, func(name string) bool {
				return m.file.instance(name).value("interface") == link || m.tracksBFDOver(name, link)
			})
	})
}

// tracksBFDOver reports whether an instance tracks a BFD session whose neighbour is on a link.
func (m *moment) tracksBFDOver(name, link string) bool {
	return slices.ContainsFunc(m.config.VRRP.Tracks()[name].BFD, func(t tracked) bool {
		return m.file.block("bfd_instance " + t.Name).has("neighbor_ip " + networks4[link].prefix)
	})
}
