package config

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A LocalAddress is a source address of FULLNAT connections that the director puts on an interface,
// unless the host has it.
type LocalAddress struct {
	Addr     netip.Addr
	Device   string // empty: the interface on the address's network
	Instance string // the VRRP instance with which it moves; empty: it stays on this director
}

// readLocalGroup reads a local_address_group. Each line is "ADDRESS [INTERFACE]" or "A.B.C.D-E [INTERFACE]".
func (b *Builder) readLocalGroup(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	if b.localGroups[name] != nil {
		b.Errorf(s, "%s: a group with this name already exists", name)
		return
	}

	var group []LocalAddress
	for i := range s.Block {
		group = b.appendLocal(group, &s.Block[i])
	}

	if len(group) == 0 {
		b.Errorf(s, "%s has no addresses: it is ignored", name)
		return
	}

	if b.localGroups == nil {
		b.localGroups = map[string][]LocalAddress{}
	}

	b.localGroups[name] = group
}

// appendLocal appends the addresses of one line to a group. A bad line adds none.
func (b *Builder) appendLocal(group []LocalAddress, s *syntax.Statement) []LocalAddress {
	first, last, ok := addressRange(s.Words[0])
	if !ok || len(s.Words) > 2 {
		b.Errorf(s, "expected an address or a range of addresses, then optionally an interface")
		return group
	}

	device := joined(s.Values())
	before := len(group)

	if device != "" && !looksLikeInterface(device) {
		b.Errorf(s, "%q: expected an interface; write each address or range on a line of its own, without spaces",
			device)
		return group
	}

	for a := first; ; a = a.Next() {
		addr, err := lvs.ParseLocalAddress(a.String())
		if err != nil {
			b.Errorf(s, "%v", err)
			return group[:before]
		}

		if len(group) == lvs.MaxLocalAddresses {
			b.Errorf(s, "expected at most %d local addresses in one group", lvs.MaxLocalAddresses)
			return group[:before]
		}

		group = append(group, LocalAddress{Addr: addr, Device: device})
		if a == last {
			return group
		}
	}
}

// looksLikeInterface reports whether a word can be an interface, and is no second address, port or
// end of a range. The host need not have it, because a file from DPVS names a DPDK port.
func looksLikeInterface(word string) bool {
	return parse.IsInterfaceName(word) && strings.Trim(word, "0123456789.-") != ""
}

// resolveLocal gives a virtual server the addresses of its local_address_group.
func (b *Builder) resolveLocal(v *virtualBuild) {
	if v.LocalGroup == "" {
		return
	}

	group := b.localGroups[v.LocalGroup]
	switch {
	case !slices.Contains(v.methods(), lvs.FullNAT):
		b.Warn(v.localAt, "laddr_group_name", "%s: it is for lb_kind FNAT: it is ignored", v.title())
		v.LocalGroup = ""
		return
	case group == nil:
		b.Warn(v.localAt, "laddr_group_name",
			"local_address_group %s does not exist: the source is the director's own address", v.LocalGroup)
		v.LocalGroup = ""
		return
	}

	var addrs []netip.Addr
	for _, l := range group {
		addrs = append(addrs, l.Addr)
	}

	v.Template.Local = lvs.NewLocalAddresses(addrs...)
	for _, server := range v.FullNATServers() {
		if family := lvs.FamilyOf(server); len(v.Template.Local.Of(family)) == 0 {
			b.Warn(v.localAt, "laddr_group_name",
				"%s has no IPv%d address for %s: the source is the director's own address", v.LocalGroup, family,
				server)
			return
		}
	}
}

// dropServersFromLocal takes the real servers' addresses out of the groups. A director that put one
// on its own interface would cut that server off from all services.
func (b *Builder) dropServersFromLocal() {
	if len(b.localGroups) == 0 {
		return
	}

	servers := map[netip.Addr]bool{}
	for i := range b.Config.VirtualServers {
		for _, r := range b.Config.VirtualServers[i].RealServers {
			servers[r.Destination.Addr.Addr()] = true
		}
	}

	for name, group := range b.localGroups {
		b.localGroups[name] = slices.DeleteFunc(group, func(l LocalAddress) bool { return servers[l.Addr] })
	}

	for i := range b.Config.VirtualServers {
		v := &b.Config.VirtualServers[i]
		for _, a := range v.Template.Local.All() {
			if servers[a] {
				v.Template.Local = v.Template.Local.Without(a)
				b.Warn(v.At, "laddr_group_name", "%s has %s, which is a real server: it is not used as a local address",
					v.LocalGroup, a)
			}
		}
	}
}

// placeLocal fills in Config.Local. A local address moves with the VRRP instance of its service's
// VIP, so that the servers' replies follow the clients' packets. If the file lists it as a VIP or a
// static address, that line places it instead.
func (b *Builder) placeLocal() {
	c := b.Config
	owners := c.VRRP.Owners()
	placed := map[netip.Addr]bool{}
	for vip := range owners {
		placed[vip] = true
	}

	for _, a := range c.VRRP.StaticAddresses {
		placed[a.Prefix.Addr()] = true
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		instances := b.instancesOf(v, owners)
		for _, l := range b.localGroups[v.LocalGroup] {
			if !placed[l.Addr] && len(instances) > 0 {
				l.Instance = instances[0]
				owners[l.Addr] = l.Instance
				placed[l.Addr] = true
				c.Local = append(c.Local, l)
			}
		}

		b.warnLocalApart(v, instances, owners)
		b.warnUnsynced(v)
		b.warnNeedsBPF(v)
	}

	for i := range c.VirtualServers {
		b.refuseMovingLocal(&c.VirtualServers[i], owners)

		for _, l := range b.localGroups[c.VirtualServers[i].LocalGroup] {
			if !placed[l.Addr] {
				placed[l.Addr] = true
				c.Local = append(c.Local, l)
			}
		}
	}
}

// refuseMovingLocal reports an announced virtual server whose local address all directors of a VRRP instance share.
func (b *Builder) refuseMovingLocal(v *VirtualServer, owners map[netip.Addr]string) {
	for _, a := range v.Template.Local.All() {
		if v.Announced && owners[a] != "" {
			b.ErrorAt(v.At, "laddr_group_name",
				"%s moves with %s, but with bgp each director needs its own: give %s another group", a, owners[a],
				v.Name)
			return
		}
	}
}

// instancesOf returns the VRRP instances that hold a virtual server's VIPs. A firewall mark may
// stand for any VIP, so it gets the first instance.
func (b *Builder) instancesOf(v *VirtualServer, owners map[netip.Addr]string) (names []string) {
	for _, k := range v.Services {
		name := owners[k.Addr.Addr()]
		if k.Mark != 0 && len(b.Config.VRRP.Instances) > 0 {
			name = b.Config.VRRP.Instances[0].Name
		}
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	return names
}

// warnLocalApart reports local addresses that a failover can separate from the virtual server's VIPs.
func (b *Builder) warnLocalApart(v *VirtualServer, instances []string, owners map[netip.Addr]string) {
	if len(instances) > 0 && v.LocalGroup == "" && len(v.FullNATServers()) > 0 {
		reason := v.Name + ": without laddr_group_name, a failover ends its open connections"
		b.Findings = append(b.Findings, syntax.Finding{
			At:       v.At,
			Severity: syntax.Note,
			Keyword:  "virtual_server",
			Reason:   reason,
		})
	}

	for _, a := range v.Template.Local.All() {
		for _, name := range instances {
			together := func(g vrrpconf.SyncGroup) bool {
				return slices.Contains(g.Members, name) && slices.Contains(g.Members, owners[a])
			}
			if owners[a] != "" && owners[a] != name && !slices.ContainsFunc(b.Config.VRRP.Groups, together) {
				b.Warn(v.At, "laddr_group_name",
					"%s moves with %s, but the VIP with %s: use a group for each, or a vrrp_sync_group", a, owners[a],
					name)
				return
			}
		}
	}
}
