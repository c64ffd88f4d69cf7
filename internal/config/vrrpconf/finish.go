package vrrpconf

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Finish runs after the whole file is read. It applies the VRRP defaults and resolves the references between
// blocks. smtpAlert is the default of smtp_alert in instances and sync groups.
func (b *Builder) Finish(smtpAlert bool) Result {
	b.smtpAlert = smtpAlert

	d := defaults(b)
	if b.minGARP {
		d.GARP = GARP{Repeat: 1, LowerRepeat: 1, RefreshRepeat: 1}
	}

	d.GARP = b.garp.or(d.GARP)

	seen := map[vrid]string{}
	names := map[string]bool{}
	for _, i := range b.instances {
		if names[i.Name] {
			b.Warn(i.At, "vrrp_instance", "%s is already defined", i.Name)
		}
		names[i.Name] = true
		b.finishInstance(i, seen)
	}

	b.nameVMACs()
	b.dropScripts()
	b.finishGroups()
	b.finishTrackGroups()
	b.finishTracked()

	for _, i := range b.instances {
		b.result.Instances = append(b.result.Instances, i.Instance)
	}

	b.ignoreDropped()

	return b.result
}

// A vrid identifies a virtual router. It must be unique on a network.
type vrid struct {
	device    string
	id        int
	family    lvs.Family
	multicast string // the multicast group and the unicast peers
}

func (b *Builder) finishInstance(i *instanceBuild, seen map[vrid]string) {
	d := defaults(b)
	i.Strict = *cmp.Or(i.strict, &d.Strict)
	i.LowerNoAdvert = *cmp.Or(i.lowerNoAdvert, new(d.LowerPrioNoAdvert || i.Strict))
	i.HigherSend = *cmp.Or(i.higherSend, &d.HigherPrioSend)
	i.SkipCheckAddr = *cmp.Or(i.skipCheckAddr, &d.SkipCheckAddr)
	i.ChecksumAsV2 = *cmp.Or(i.checksumAsV2, &d.ChecksumAsV2)
	i.CheckSource = i.CheckSource || d.CheckUnicastSource
	i.DownTimerAdverts = *cmp.Or(i.downTimerAdverts, &d.DownTimerAdverts)
	i.GARP = i.garp.or(d.GARP)
	i.SMTPAlert = *cmp.Or(i.smtpAlert, &b.smtpAlert)
	i.Notify.Priority = i.Notify.Priority || d.NotifyPriority

	if i.Interface == "" {
		b.resolveNoInterface(i)
	}
	if i.VRID == 0 {
		b.Warn(i.At, "vrrp_instance", "%s has no virtual_router_id: VRRP can't use it", i.Name)
	}
	if len(i.VIPs) == 0 {
		b.Warn(i.At, "virtual_ipaddress", "%s has no address", i.Name)
	}
	if i.Family == 0 {
		i.Family = lvs.IPv4
	}

	b.resolvePriority(i)
	b.resolveVersion(i)
	b.resolvePeers(i)
	b.resolveVMAC(i)
	b.applyStrict(i)

	key := vrid{i.Interface, i.VRID, i.Family, i.Multicast.String() + peersText(i.Peers)}
	if other, ok := seen[key]; ok && i.VRID != 0 {
		b.Warn(i.At, "virtual_router_id", "%d on %s is already used by %s", i.VRID, i.Interface, other)
	}

	seen[key] = i.Name
}

// resolveNoInterface checks an instance that names no interface. With unicast it needs none: its
// adverts follow the routing table, and its addresses go on default_interface unless they name a
// device.
func (b *Builder) resolveNoInterface(i *instanceBuild) {
	if !i.Routed() {
		if len(i.Peers) == 0 {
			b.Warn(i.At, "interface", "%s has no interface: VRRP can't use it", i.Name)
		} else {
			b.Warn(i.At, "interface",
				"%s has no interface: without one it needs unicast_src_ip, no link-local peer and no VMAC", i.Name)
		}

		return
	}

	for _, list := range [][]VIP{i.VIPs, i.Excluded} {
		for n := range list {
			if v := &list[n]; v.Device == "" {
				v.Device = cmp.Or(defaults(b).Interface, "eth0")
				b.usesInterface(&syntax.Statement{At: v.At, Words: []string{v.Prefix.String()}}, v.Device)
			}
		}
	}
}

// Routed reports whether the instance works without an interface: its adverts go by unicast, where
// the routing table sends them, and may arrive on any interface.
func (i *Instance) Routed() bool {
	linkLocal := func(p Peer) bool { return p.Addr.Is6() && p.Addr.IsLinkLocalUnicast() }
	return i.Interface == "" &&
		len(i.Peers) > 0 &&
		i.Source.IsValid() &&
		i.VMAC == nil &&
		!slices.ContainsFunc(i.Peers, linkLocal)
}

func peersText(peers []Peer) (text string) {
	for _, p := range peers {
		text += " " + p.Addr.String()
	}
	return text
}

// resolvePriority sets an instance's priority, and drops the options that conflict with it or with state MASTER.
func (b *Builder) resolvePriority(i *instanceBuild) {
	i.Priority = 100
	if i.Master {
		i.Priority = vrrp.OwnerPriority
	}

	i.Priority = *cmp.Or(i.priority, &i.Priority)
	if i.Master && i.auth.AH {
		b.Warn(i.At, "state", "%s: it can't start as MASTER with auth_type AH: it starts as BACKUP", i.Name)
		i.Master = false
	}

	if i.NoPreempt && i.Master {
		b.Warn(i.At, "nopreempt",
			"%s: it has no effect with state MASTER: this director takes over again when it "+
				"returns; to prevent that, set state BACKUP on all directors",
			i.Name)
		b.result.IgnoredNoPreempt = append(b.result.IgnoredNoPreempt, &i.Instance)
		i.NoPreempt = false
	}

	if i.NoPreempt && i.Priority == vrrp.OwnerPriority {
		b.Warn(i.At, "nopreempt", "%s: it has no effect with priority 255: it is ignored", i.Name)
		i.NoPreempt = false
	}

	ignoresDelay := i.Master || i.Priority == vrrp.OwnerPriority || i.NoPreempt || i.Strict
	if i.PreemptDelay > 0 && ignoresDelay {
		b.Warn(i.At, "preempt_delay",
			"%s: it has no effect with state MASTER, nopreempt or strict mode: it is ignored", i.Name)
		i.PreemptDelay = 0
	}
}

// resolveVersion sets an instance's VRRP version, and adjusts the advert interval and the authentication to what that
// version allows.
func (b *Builder) resolveVersion(i *instanceBuild) {
	i.Version = *cmp.Or(i.version, &defaults(b).Version)
	if i.Family == lvs.IPv6 {
		if i.Strict && i.version != nil && i.Version == 2 {
			b.Warn(i.At, "version", "%s: IPv6 needs version 3", i.Name)
		}
		i.Version = 3
	}

	i.Advert = *cmp.Or(i.advert, new(time.Second))

	unit := time.Second
	most := 255 * time.Second
	if i.Version == 3 {
		unit, most = 10*time.Millisecond, 40950*time.Millisecond
	}

	rounded := time.Duration(math.Round(float64(i.Advert)/float64(unit))) * unit
	rounded = min(max(rounded, unit), most)
	if rounded != i.Advert {
		b.Warn(i.At, "advert_int", "%s: version %d allows %v to %v seconds in steps of %v: it is set to %v",
			i.Name, i.Version, unit.Seconds(), most.Seconds(), unit.Seconds(), rounded.Seconds())
		i.Advert = rounded
	}

	switch {
	case !i.authSet:
	case i.auth.Password == "":
		b.Warn(i.At, "authentication", "%s: it has no auth_pass: it is ignored", i.Name)
	case i.Version == 3 || i.Strict:
		b.Warn(i.At, "authentication", "%s: version 3 and strict mode have no authentication: it is ignored", i.Name)
	default:
		i.Auth = &i.auth
	}
}

// resolvePeers decides where an instance sends its adverts: to a multicast group or to unicast peers.
func (b *Builder) resolvePeers(i *instanceBuild) {
	group := defaults(b).Multicast4
	if i.Family == lvs.IPv6 {
		group = defaults(b).Multicast6
	}
	if !i.Multicast.IsValid() {
		i.Multicast = group
	}

	switch {
	case len(i.Peers) > 0 && i.multicastStatement != nil:
		b.Warn(i.At, "mcast_dst_ip", "%s: it has no effect with unicast_peer: it is ignored", i.Name)
	case len(i.Peers) == 0 && i.unicastSet && !i.FaultNoPeer:
		b.Warn(i.At, "unicast_peer", "%s: unicast settings without a unicast_peer: adverts go by multicast", i.Name)
	case len(i.Peers) == 0 && i.UnicastTTL >= 0:
		b.Warn(i.At, "unicast_ttl", "%s: it has no effect without unicast_peer: it is ignored", i.Name)
		i.UnicastTTL = -1
	}
}

func (b *Builder) resolveVMAC(i *instanceBuild) {
	switch v := i.VMAC; {
	case v == nil && i.xmitBase:
		b.Warn(i.At, "vmac_xmit_base", "%s: it has no effect without use_vmac: it is ignored", i.Name)
		return
	case v == nil:
		return
	case v.IPVLAN && i.Family == lvs.IPv4 && !v.Addr.IsValid() && !i.Source.IsValid():
		b.Warn(i.At, "use_ipvlan",
			"%s: for IPv4 it expects an address: adverts come from that of the parent interface", i.Name)
	case !v.IPVLAN && len(i.Peers) > 0 && !i.xmitBase:
		b.Warn(i.At, "use_vmac", "%s: unicast needs vmac_xmit_base: it is set", i.Name)
		i.xmitBase = true
	}

	a := i.VMAC.Addr.Addr()
	if i.VMAC.IPVLAN && !i.Source.IsValid() && a.IsValid() && lvs.FamilyOf(a) == i.Family {
		i.Source = a
	}

	if i.Promote {
		b.Warn(i.At, "promote_secondaries", "%s: an interface of its own does this in any case", i.Name)
	}

	i.VMAC.Base = i.xmitBase
}

// applyStrict resets, with a warning, the settings that strict mode does not allow.
func (b *Builder) applyStrict(i *instanceBuild) {
	owner := i.Priority == vrrp.OwnerPriority
	i.NoAccept = !*cmp.Or(i.accept, new(!i.Strict || owner))

	if !i.Strict {
		return
	}

	warn := func(keyword, reason string) { b.Warn(i.At, keyword, "%s: %s", i.Name, reason) }
	if i.Master && !owner {
		warn("state", "in strict mode only priority 255 starts as MASTER: it starts as BACKUP")
		i.Master = false
	}

	if i.accept != nil && *i.accept && i.Version == 2 {
		warn("accept", "strict mode of version 2 does not allow it: it is ignored")
		i.NoAccept = !owner
	}

	if len(i.VIPs) > 0 && i.Family == lvs.IPv6 && !i.VIPs[0].Prefix.Addr().IsLinkLocalUnicast() {
		warn("virtual_ipaddress", "in strict mode the first IPv6 address must be link-local")
	}

	if i.lowerNoAdvert != nil && !*i.lowerNoAdvert {
		warn("lower_prio_no_advert", "strict mode turns it on")
		i.LowerNoAdvert = true
	}

	if i.DownTimerAdverts != 3 {
		warn("down_timer_adverts", "strict mode sets it to 3")
		i.DownTimerAdverts = 3
	}

	if i.HigherSend {
		warn("higher_prio_send_advert", "strict mode turns it off")
		i.HigherSend = false
	}

	if i.garp.lowerRepeat != nil && *i.garp.lowerRepeat > 0 {
		warn("garp_lower_prio_repeat", "strict mode does not allow it")
	}

	i.GARP.LowerRepeat = 0
	i.GARP.LowerDelay = 0

	if i.VMAC != nil && i.VMAC.Base {
		warn("vmac_xmit_base", "strict mode turns it off")
		i.VMAC.Base = false
	}
}
