package twin

import (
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

// hasMasterVMAC reports whether Drover is MASTER of an instance with a VMAC, for which is returns true.
func (m *moment) hasMasterVMAC(is func(in File) bool) bool {
	return slices.ContainsFunc(m.file.instances(), func(name string) bool {
		in := m.file.instance(name)
		return in.has("use_vmac") && m.drover["state "+name] == "MASTER" && is(in)
	})
}

// absentVMAC covers the VMAC of an instance that is not MASTER, and its sysctls.
func absentVMAC(m *moment, d difference) bool {
	link, _ := d.setting()
	if d.kind() == "vmac" {
		link = d.object()
	}
	return isVMAC(link) && d.drover == "" && m.drover["vmac "+link] == "" && !m.hasMasterVMAC(func(in File) bool {
		return link == in.value("use_vmac") || link == "vrrp."+in.value("virtual_router_id")
	})
}

// ownValue returns the value that the scenario itself has given to a sysctl.
func (m *moment) ownValue(d difference) string {
	value := "0"
	for _, step := range m.history.Steps {
		if set, ok := strings.CutPrefix(step.Line, d.key+" "); ok {
			value = set
		}
	}
	return value
}

// vmacSysctl covers what only one of the programs sets for a VMAC. Wherever Drover has no VMAC, it must leave the host's own
// value.
func vmacSysctl(m *moment, d difference) bool {
	link, name := d.setting()
	if !m.history.has("use_vmac") {
		return false
	}
	untouched := d.drover == m.ownValue(d)
	isParent := m.hasMasterVMAC(func(in File) bool { return in.value("interface") == link })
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
func vmacSubnet(_ *moment, d difference) bool {
	onParents := slices.DeleteFunc(strings.Split(d.keepalived, ", "), func(route string) bool {
		_, device, _ := strings.Cut(route, " dev ")
		return isVMAC(device)
	})
	return d.kind() == "subnet" && (d.drover != "" || strings.HasSuffix(d.object(), "/128")) && d.drover == strings.Join(onParents, ", ")
}

var subnetVIP = regexp.MustCompile(`\d\.\d+/2[45]\b`)

// promotion covers a promote_secondaries that keepalived sets for the keyword, or Drover for a VIP.
func promotion(m *moment, d difference) bool {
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

func linkScope(_ *moment, d difference) bool {
	return d.kind() == "route" && d.drover == directRoute.ReplaceAllString(d.keepalived, "$1 253")
}

// leftRoute covers the IPv6 routes that keepalived 2.3.3 fails to delete.
func leftRoute(m *moment, d difference) bool {
	theirs := strings.Split(d.keepalived, ", ")
	return m.version == "v2.3.3" && d.kind() == "route" && strings.Contains(d.key, ":") &&
		!slices.ContainsFunc(strings.Split(d.drover, ", "), func(r string) bool { return r != "" && !slices.Contains(theirs, r) })
}
