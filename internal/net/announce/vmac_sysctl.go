package announce

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// parentSysctls are the settings that a VMAC's parent interface needs, with the values that will
// do. They restrict its ARP replies and requests to its own addresses; otherwise neighbours would
// learn its MAC for the VIPs.
var parentSysctls = []struct {
	name string
	good []string
}{{"arp_ignore", []string{"1", "2", "8"}}, {"arp_announce", []string{"2"}}}

// A VMAC's interface alias marks it as ours, and records the old values of parentSysctls, as in "drover changed
// arp_ignore=0". The kernel keeps the alias, so the next director can restore them even if this one is killed.
const (
	aliasMark   = "drover"
	aliasPrefix = aliasMark + " changed "
)

// adopt records that a VMAC exists, and reads the parent's old sysctl values that an earlier director stored in the
// VMAC's alias.
func (h *Host) adopt(v *VMAC, link netlink.Link) {
	if h.bases == nil {
		h.bases = map[string]string{}
		h.parents = map[string]string{}
	}

	h.bases[v.Name] = v.Base

	old, ok := strings.CutPrefix(link.Attrs().Alias, aliasPrefix)
	if ok && h.parents[v.Base] == "" && v.Base != "" {
		h.parents[v.Base] = old
	}
}

// nl6AddrGenModeNone is the kernel's IN6_ADDR_GEN_MODE_NONE: the interface gets no automatic IPv6 link-local address.
const nl6AddrGenModeNone = 1

// configure sets up a VMAC and its parent, so that the kernel answers for each address only on the
// interface that has it.
func (h *Host) configure(v *VMAC, link netlink.Link) error {
	if v.IPv6 {
		return h.configureIPv6(v.Name, link)
	}

	var err error
	if v.IPVLAN == "" {
		err = h.configureParent(v.Base, link)
	} else { // the parent's ARP has the same MAC address
		err = h.setAlias(link, aliasMark)
	}
	if err != nil {
		return err
	}

	// Clients are reached through the parent, so a strict reverse path filter drops all that
	// arrives on the VMAC. The kernel uses the greater of conf/all and the interface's own value,
	// and 2 is the loose filter.
	filter, err := sysctl.Get(ipv4Setting("all", "rp_filter"))
	if err != nil {
		return err
	}
	if filter != "0" {
		filter = "2"
	}

	for _, s := range [][2]string{{"arp_ignore", "1"}, {"accept_local", "1"}, {"promote_secondaries", "1"}, {"rp_filter", filter}} {
		if _, err := ensureSetting(ipv4Setting(v.Name, s[0]), s[1]); err != nil {
			return err
		}
	}

	if _, err := ensureSetting("net/ipv6/conf/"+v.Name+"/disable_ipv6", "1"); !errors.Is(err, fs.ErrNotExist) { // the kernel may lack IPv6
		return err
	}

	return nil
}

// configureIPv6 sets up an IPv6 VMAC to have its VIPs and nothing else. The MAC moves to another
// director, so it must not answer ARP for the host's IPv4 addresses, nor make addresses of its own
// (RFC 9568, Section 7.4).
func (h *Host) configureIPv6(name string, link netlink.Link) error {
	err := h.setAlias(link, aliasMark)
	if err == nil && link.Attrs().Flags&net.FlagUp == 0 { // suppress the automatic link-local address
		err = netlink.LinkSetIP6AddrGenMode(link, nl6AddrGenModeNone)
	}

	ipv6 := "net/ipv6/conf/" + name
	for _, s := range [][2]string{{ipv4Setting(name, "arp_ignore"), "1"}, {ipv6 + "/accept_ra", "0"}, {ipv6 + "/disable_ipv6", "0"}} {
		if err == nil {
			_, err = ensureSetting(s[0], s[1])
		}
	}

	return err
}

// configureParent applies parentSysctls, after it has recorded their old values in the VMAC's alias.
func (h *Host) configureParent(base string, vmac netlink.Link) error {
	var changes [][2]string
	for _, s := range parentSysctls {
		was, err := sysctl.Get(ipv4Setting(base, s.name))
		if err != nil {
			return err
		}
		if slices.Contains(s.good, was) {
			continue
		}

		changes = append(changes, [2]string{s.name, s.good[0]})
		if !strings.Contains(h.parents[base], s.name+"=") {
			h.parents[base] = strings.TrimSpace(h.parents[base] + " " + s.name + "=" + was)
		}
	}

	alias := aliasMark
	if old := h.parents[base]; old != "" {
		alias = aliasPrefix + old
	}

	err := h.setAlias(vmac, alias)
	for _, c := range changes {
		err = errors.Join(err, sysctl.Set(ipv4Setting(base, c[0]), c[1]))
	}

	return err
}

func (h *Host) setAlias(link netlink.Link, alias string) error {
	if link.Attrs().Alias == alias {
		return nil
	}
	h.forget(link.Attrs().Name)
	return netlink.LinkSetAlias(link, alias)
}

// restoreParents restores the ARP sysctls of each parent interface that has no IPv4 VMAC left. It skips a parent that
// should have one: the argument lists the VMACs that the caller has just tried to create.
func (h *Host) restoreParents(next []VMAC) error {
	var failed []error
	var links []netlink.Link
	for base, old := range h.parents {
		if slices.ContainsFunc(next, func(v VMAC) bool { return v.Base == base && !v.IPv6 && v.IPVLAN == "" }) {
			continue
		}

		if links == nil {
			var err error
			if links, err = rtnl.Links(); err != nil {
				return fmt.Errorf("restore the sysctls of %s: %w", base, err)
			}
		}

		if hasIPv4VMAC(links, base) {
			continue
		}

		var err error
		for setting := range strings.FieldsSeq(old) {
			name, value, _ := strings.Cut(setting, "=")
			if e := sysctl.Set(ipv4Setting(base, name), value); !errors.Is(e, fs.ErrNotExist) { // the parent may be gone
				err = errors.Join(err, e)
			}
		}

		failed = append(failed, err)
		if err == nil {
			delete(h.parents, base)
		}
	}

	return errors.Join(failed...)
}

// hasIPv4VMAC reports whether the interface base is the parent of an IPv4 VMAC, ours or keepalived's.
func hasIPv4VMAC(links []netlink.Link, base string) bool {
	i := slices.IndexFunc(links, func(l netlink.Link) bool { return l.Attrs().Name == base })
	return i >= 0 && slices.ContainsFunc(links, func(l netlink.Link) bool {
		return isVMAC(l) && l.Attrs().HardwareAddr[4] == 1 && l.Attrs().ParentIndex == links[i].Attrs().Index
	})
}
