package vrrpconf

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/lvs"
)

// nameVMACs gives each VMAC its name: the one in the file, or keepalived's default such as vrrp.51. The names must
// differ from each other and from the underlying interfaces, or the addresses of two instances would end up on one
// network.
func (b *Builder) nameVMACs() {
	taken := map[string]string{} // maps each name to its user
	for _, i := range b.instances {
		taken[i.Interface] = "an interface"
	}

	for _, i := range b.instances {
		if !i.HasVMAC() || i.VMAC.Name == "" {
			continue
		}

		if by := taken[i.VMAC.Name]; by != "" {
			b.Warn(i.VMAC.At, "use_vmac", "%s: %s is already the name of %s: it gets another name",
				i.Name, i.VMAC.Name, by)
			i.VMAC.Name = ""
			continue
		}

		taken[i.VMAC.Name] = i.Name + "'s VMAC"
	}

	for _, i := range b.instances {
		if !i.HasVMAC() {
			continue
		}

		i.VMAC.On = map[string]string{}
		for _, base := range i.basesOfVMACs() {
			name := i.VMAC.Name
			if name == "" || base != i.Interface {
				name = b.freeName(i, base, taken)
				taken[name] = i.Name + "'s VMAC"
			}
			i.VMAC.On[base] = name
		}
	}

	for _, i := range b.instances { // last, so that no VMAC loses its name to an IPVLAN
		if i.HasIPVLAN() {
			name := i.VMAC.Name
			if name == "" || taken[name] != "" {
				name = b.freeName(i, i.Interface, taken)
			}
			i.VMAC.On = map[string]string{i.Interface: name}
			taken[name] = i.Name + "'s IPVLAN"
		}
	}
}

// HasIPVLAN reports whether the instance has an ipvlan interface of its own.
func (i *Instance) HasIPVLAN() bool { return i.VMAC != nil && i.VMAC.IPVLAN && i.Interface != "" }

// HasVMAC reports whether the instance has macvlan interfaces of its own.
func (i *Instance) HasVMAC() bool { return i.VMAC != nil && !i.VMAC.IPVLAN }

// VirtualMAC returns the MAC address of the instance's VMACs (RFC 9568, Section 7.3), by which the
// data path recognizes its frames.
func (i *Instance) VirtualMAC() [6]byte {
	family := byte(1)
	if i.Family == lvs.IPv6 {
		family = 2
	}
	return [6]byte{0, 0, 0x5e, 0, family, byte(i.VRID)}
}

// OnVMAC reports whether a VIP of the instance goes on a VMAC. As in keepalived, it does if it has
// the instance's address family, and names either no device or the instance's interface. Any other
// VIP needs use_vmac on its line, or use_vmac_addr in the instance. An IPv4 instance never puts an
// IPv6 VIP on a VMAC.
func (i *Instance) OnVMAC(v *VIP) bool {
	ownFamily := lvs.FamilyOf(v.Prefix.Addr()) == i.Family
	if !i.HasVMAC() || !ownFamily && i.Family == lvs.IPv4 { // IPv6 is turned off on an IPv4 VMAC
		return false
	}
	byDefault := ownFamily && cmp.Or(v.Device, i.Interface) == i.Interface
	return byDefault || v.UseVMAC || i.VMACAddresses
}

// basesOfVMACs returns the underlying interfaces on which the instance has a VMAC.
func (i *Instance) basesOfVMACs() []string {
	all := []string{i.Interface}
	for _, v := range slices.Concat(i.VIPs, i.Excluded) {
		if base := cmp.Or(v.Device, i.Interface); i.OnVMAC(&v) && !slices.Contains(all, base) {
			all = append(all, base)
		}
	}

	return all
}

// freeName returns an unused name for a VMAC, normally vrrp.51. If another virtual router has the same ID, in the other
// family or on another interface, it is vrrp4.51.eth1. If the name, cut to 15 bytes, is taken, it gets a number:
// vrrp2.51.
func (b *Builder) freeName(i *instanceBuild, base string, taken map[string]string) string {
	prefix := defaults(b).VMACPrefix
	if base != i.Interface {
		prefix = defaults(b).VMACAddrPrefix
	}

	prefix = cmp.Or(prefix, "vrrp")
	name := fmt.Sprintf("%s.%d", prefix, i.VRID)
	if b.sharesNumber(i, base) {
		family := "4"
		if i.Family == lvs.IPv6 {
			family = "6"
		}
		name = fmt.Sprintf("%s%s.%d.%s", prefix, family, i.VRID, base)
	}

	name = name[:min(len(name), parse.MaxInterfaceName)]
	for n := 1; taken[name] != ""; n++ {
		number := fmt.Sprintf("%d.%d", n, i.VRID)
		name = prefix[:min(len(prefix), parse.MaxInterfaceName-len(number))] + number
	}

	return name
}

// sharesNumber reports whether instance i's VMAC on the interface base has the same
// virtual_router_id as a VMAC that comes before it. The instances' own VMACs come first, in the
// file's order, and then those made for single addresses.
func (b *Builder) sharesNumber(i *instanceBuild, base string) bool {
	for _, other := range b.instances {
		if other == i && base == i.Interface {
			return false
		}

		sameNumber := other.HasVMAC() && other.VRID == i.VRID
		if sameNumber && (other != i || i.VMAC.Name == "") {
			return true
		}
	}

	return false
}
