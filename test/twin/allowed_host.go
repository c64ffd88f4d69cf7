package twin

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file has the allowances about interfaces, sysctls and routes.

func isVMAC(name string) bool {
	return strings.HasPrefix(name, "vrrp") || strings.HasPrefix(name, "vmac")
}

// setting returns the interface and the name of the sysctl that differs, or "".
func (d difference) setting() (link, name string) {
	if d.kind() != "sysctl" {
		return "", ""
	}
	return path.Base(path.Dir(d.key)), path.Base(d.key)
}

// vmac returns the name of the VMAC that differs, or whose sysctl does, or "".
func (d difference) vmac() string {
	link, _ := d.setting()
	if d.kind() == "vmac" {
		link = d.object()
	}
	if !isVMAC(link) {
		return ""
	}

	return link
}

// withDroversNames returns keepalived's observation with each VMAC named as the file says.
// keepalived keeps the name of a VMAC that exists, and never uses a name again whose interface was
// deleted before a reload.
func (m *moment) withDroversNames() observation {
	if !m.sinceStart().has("reload") {
		return m.keepalived
	}

	var pairs []string
	for key, value := range m.keepalived {
		theirs, ok := strings.CutPrefix(key, "vmac ")
		for other := range m.drover {
			ours := strings.TrimPrefix(other, "vmac ")
			if ok && ours != theirs && m.drover[other] == value && m.isNamedByFile(ours) {
				pairs = append(pairs, theirs, ours)
			}
		}
	}

	renamed := observation{}
	rename := strings.NewReplacer(pairs...)
	for key, value := range m.keepalived {
		renamed[rename.Replace(key)] = rename.Replace(value)
	}

	return renamed
}

// isNamedByFile reports whether one of Drover's MASTERs should have a VMAC with this name.
func (m *moment) isNamedByFile(vmac string) bool {
	return m.hasMasterVMAC(func(in File) bool {
		return vmac == cmp.Or(in.value("use_vmac"), "vrrp."+in.value("virtual_router_id"))
	})
}

// hasMasterVMAC reports whether Drover is MASTER of an instance with a VMAC, for which is returns true.
func (m *moment) hasMasterVMAC(is func(in File) bool) bool {
	return slices.ContainsFunc(m.file.instances(), func(name string) bool {
		in := m.file.instance(name)
		return in.has("use_vmac") && m.drover["state "+name] == "MASTER" && is(in)
	})
}

// absentVMAC covers the VMAC of an instance that is not MASTER, and its sysctls.
func absentVMAC(m *moment, d difference) bool {
	link := d.vmac()
	return link != "" && d.drover == "" && m.drover["vmac "+link] == "" && !m.isNamedByFile(link)
}

// ownValue returns the value that the scenario itself has given to a sysctl.
func (m *moment) ownValue(d difference) string {
	link, _ := d.setting()
	value := "0"
	for _, step := range m.history.Steps {
		if step.Line == "plug "+link {
			value = "0"
		}
		if set, ok := strings.CutPrefix(step.Line, d.key+" "); ok {
			value = set
		}
	}

	return value
}

// vmacSysctl covers what only one of the programs sets for a VMAC. Wherever Drover has no VMAC, it
// must leave the host's own value.
func vmacSysctl(m *moment, d difference) bool {
	link, name := d.setting()
	if !m.history.has("use_vmac") {
		return false
	}

	untouched := d.drover == m.ownValue(d)
	isParent := m.hasMasterVMAC(func(in File) bool {
		return in.value("interface") == link && !in.block("virtual_ipaddress").has(":")
	})
	switch {
	case name == "rp_filter":
		return m.history.has("all/rp_filter 1") && (untouched || isVMAC(link) && d.drover == "2")
	case name == "disable_ipv6": // keepalived leaves IPv6 on if the instance has an IPv6 address, wherever that is
		return isVMAC(link) && d.keepalived == "0" && m.history.has("virtual_ipaddress_excluded > 2001:")
	case isVMAC(link): // one for IPv6, on which keepalived 2.2.7 answers ARP for the host
		return name == "arp_ignore" && d.drover == "1" && strings.HasPrefix(m.drover["vmac "+link], "00:00:5e:00:02:")
	case !slices.Contains(links, link):
		return false
	case name == "arp_filter":
		return d.keepalived == "1" && untouched
	case name == "arp_ignore":
		return d.keepalived == "1" && untouched && (!isParent || d.drover == "2")
	case name == "arp_announce":
		return d.keepalived == "0" && d.drover == "2" && isParent
	}

	return false
}

// vmacSubnet covers a route to a VIP's network that keepalived has on a VMAC, besides the one on the parent. An
// IPv6 VIP that is a /128 has a route only to itself.
func vmacSubnet(m *moment, d difference) bool {
	onParents := slices.DeleteFunc(strings.Split(d.keepalived, ", "), func(route string) bool {
		_, device, _ := strings.Cut(route, " dev ")
		return isVMAC(device)
	})

	isDown := slices.ContainsFunc(m.file.resources(), func(r resource) bool {
		return r.explains(d) && m.drover["link "+r.device] == "down"
	})
	return d.kind() == "subnet" &&
		(d.drover != "" || isDown || strings.HasSuffix(d.object(), "/128")) &&
		d.drover == strings.Join(onParents, ", ")
}

var subnetVIP = regexp.MustCompile(`\d\.\d+/2[45]\b`)

// promotion covers a promote_secondaries that keepalived sets for the keyword, or Drover for a VIP. A promoted VIP also
// keeps the host's default route when the host's own address is deleted.
func promotion(m *moment, d difference) bool {
	if d.key == defaultRoute {
		return d.keepalived == "" && m.history.has("ip address del "+networks4["e0"].prefix)
	}

	link, name := d.setting()
	if name != "promote_secondaries" || !slices.Contains(links, link) {
		return false
	}

	return slices.ContainsFunc(m.history.Steps, func(s Step) bool {
		return slices.ContainsFunc(s.File, func(line string) bool {
			if d.drover == "1" {
				return strings.Contains(line, within+networks4[link].prefix) && subnetVIP.MatchString(line)
			}
			head, ok := strings.CutSuffix(line, within+"promote_secondaries")
			return ok && s.File.block(head).value("interface") == link
		})
	})
}

var directRoute = regexp.MustCompile(`(type 1 via <nil> dev \S+ metric \d+ scope) 0`)

// withLinkScope returns keepalived's routes with the scope that Drover gives them.
func (d difference) withLinkScope() string {
	if strings.Contains(d.key, ":") {
		return d.keepalived
	}
	return directRoute.ReplaceAllString(d.keepalived, "$1 253")
}

func linkScope(_ *moment, d difference) bool {
	return d.kind() == "route" && d.drover == d.withLinkScope()
}

// leftRoute covers a route that keepalived fails to delete, because it believes that the route is
// gone. Both versions do once the route's interface has failed. 2.3.3 goes by the kernel's notices,
// which it misses for IPv6, static and no_track routes.
func leftRoute(m *moment, d difference) bool {
	theirs := values(d.withLinkScope())
	merged := strings.Contains(d.keepalived, "via <nil> dev  metric") // the kernel joins IPv6 routes that differ in their gateway
	if d.kind() != "route" ||
		!merged && slices.ContainsFunc(values(d.drover), func(r string) bool { return !slices.Contains(theirs, r) }) {
		return false
	}

	return slices.ContainsFunc(m.history.Steps, func(s Step) bool {
		return slices.ContainsFunc(s.File.resources(), func(r resource) bool {
			hasFailed := m.history.has("ip link set " + r.device + " down")
			return r.key == d.key &&
				(hasFailed || m.version == "v2.3.3" && (r.prefix.Addr().Is6() || r.owner == "" || r.noTrack))
		})
	})
}
