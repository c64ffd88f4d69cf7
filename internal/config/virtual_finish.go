package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// title returns the virtual server's name as the file writes it, for messages.
func (v *virtualBuild) title() string {
	switch {
	case v.Group != "":
		return "group " + v.Group
	case v.key.Mark != 0:
		return fmt.Sprintf("fwmark %d", v.key.Mark)
	}

	return v.key.Addr.String()
}

func (b *Builder) finishVirtual(v *virtualBuild, seen map[lvs.ServiceKey]syntax.Position) bool {
	if v.Group != "" && b.groups[v.Group] == nil {
		b.Warn(v.At, "virtual_server", "virtual_server_group %s does not exist: the virtual_server is ignored", v.Group)
		return false
	}

	if len(v.reals) == 0 && len(v.Discover) == 0 {
		b.Warn(v.At, "virtual_server", "%s has no real servers: it is ignored", v.title())
		return false
	}

	b.resolveProtocol(v)

	if v.Template.Scheduler == "" {
		v.Template.Scheduler = "wlc"
		v.SchedulerOpen = b.ChoosesScheduler
		if !v.SchedulerOpen {
			b.Warn(v.At, "virtual_server", "%s: no lvs_sched: using wlc", v.title())
		}
	}

	if v.method == nil {
		b.Warn(v.At, "virtual_server", "%s: no lvs_method: using NAT", v.title())
		v.method = &method{}
	}

	if !b.resolveServices(v, seen) {
		return false
	}

	v.Name = v.name()
	if group, ok := b.Config.written[v.Group]; ok {
		b.Config.written[v.Name] = strings.Replace(v.Name, v.Group, group, 1)
	}

	v.Alpha = *cmp.Or(v.settings.alpha, new(false))
	v.SMTPAlert = *cmp.Or(v.smtpAlert, b.Config.Global.SMTPAlertChecker, b.Config.Global.SMTPAlert, new(false))

	v.raw = virtualRaw{
		settings: v.settings,
		method:   *v.method,
		protocol: v.protocol,
		family:   v.dumpedFamily(),
		inhibit:  v.inhibit,
		weight:   v.weight,
		head:     v.raw.head,
	}

	if v.protocol == lvs.SCTP && slices.Contains(v.methods(), lvs.FullNAT) {
		b.ErrorAt(v.At, "virtual_server", "%s: FNAT does not work with SCTP: use NAT, DR or TUN", v.title())
		return false
	}

	b.resolveProxies(v)
	b.warnOnePacket(v)
	b.resolveQuickProbe(v)
	b.resolveClientCheck(v)
	b.finishReals(v)
	b.finishPatterns(v)
	b.finishSorry(v)
	b.resolveLocal(v)
	b.resolveWeightByLoad(v)

	if !b.validatePool(v) {
		return false
	}

	b.clampQuorum(v)
	return true
}

// resolveProtocol makes sure that a virtual server with an address has a protocol, and that one with a firewall mark
// has none. It drops options that don't apply.
func (b *Builder) resolveProtocol(v *virtualBuild) {
	onlyMarks, hasMark := v.key.Mark != 0, v.key.Mark != 0
	if v.Group != "" {
		onlyMarks = true
		for _, k := range b.groups[v.Group].keys {
			onlyMarks = onlyMarks && k.Mark != 0
			hasMark = hasMark || k.Mark != 0
		}
	}

	if onlyMarks && v.protocol != 0 {
		b.Warn(v.At, "protocol", "%s: a firewall mark has no protocol: it is ignored", v.title())
		v.protocol = 0
	}

	if hasMark && v.HASuspend {
		b.Warn(v.At, "ha_suspend", "%s: a firewall mark has no address to look for: it is ignored", v.title())
		v.HASuspend = false
	}

	if !onlyMarks && v.protocol == 0 {
		b.Warn(v.At, "virtual_server", "%s: no protocol: using UDP, as keepalived does", v.title())
		v.protocol = lvs.UDP
	}

	if !onlyMarks && v.protocol != lvs.UDP && v.Template.Flags&lvs.OnePacket != 0 {
		b.Warn(v.At, "ops", "%s: one-packet scheduling is for UDP: it is ignored", v.title())
		v.Template.Flags &^= lvs.OnePacket
	}
}

// resolveServices computes the service keys of a virtual server, expanding its group. It returns false if the virtual
// server must be ignored.
func (b *Builder) resolveServices(v *virtualBuild, seen map[lvs.ServiceKey]syntax.Position) bool {
	keys := []lvs.ServiceKey{v.key}
	if v.Group != "" {
		keys = slices.Clone(b.groups[v.Group].keys)
	}

	for i := range keys {
		k := &keys[i]
		if k.Mark == 0 {
			k.Protocol = v.protocol
			if k.Addr.Port() == 0 && v.Template.Flags&lvs.Persistent == 0 {
				b.Warn(v.At, "virtual_server", "%s: a service for all ports needs persistence_timeout: it is ignored",
					v.title())
				return false
			}
		} else if k.Family == 0 {
			k.Family = v.markFamily()
		}

		if at, ok := seen[*k]; ok {
			b.Warn(v.At, "virtual_server", "%s is already defined at %s:%d: this one is ignored", *k, at.File, at.Line)
			return false
		}
	}

	for _, k := range keys {
		seen[k] = v.At
	}

	v.Services = keys
	return len(keys) > 0
}

// markFamily returns the address family of a firewall-mark service: from ip_family, or else from its persistence
// granularity or first server.
func (v *virtualBuild) markFamily() lvs.Family {
	switch {
	case v.family != 0:
		return v.family
	case v.Template.PrefixLen != 0:
		return lvs.IPv6
	case len(v.reals) == 0:
		return lvs.FamilyOf(v.Discover[0].Networks[0].Addr())
	}

	return lvs.FamilyOf(v.reals[0].addr.Addr())
}

// dumpedFamily returns the address family that all of the services share, or 0 if they differ.
func (v *virtualBuild) dumpedFamily() lvs.Family {
	family := v.Services[0].Family
	for _, k := range v.Services {
		if k.Family != family {
			return 0
		}
	}

	return family
}

// name returns the virtual server's name in keepalived's form.
func (v *virtualBuild) name() string {
	switch {
	case v.Group != "":
		return fmt.Sprintf("[%s]:%s", v.Group, protocolName(v.protocol))
	case v.key.Mark != 0:
		return fmt.Sprintf("FWM %d", v.key.Mark)
	}

	return serverName(v.key.Addr, v.protocol)
}

func protocolName(p lvs.Protocol) string {
	if p == 0 {
		return "none"
	}
	return strings.ToLower(p.String())
}

// serverName formats a server's name in keepalived's form: "[192.0.2.1]:tcp:80".
func serverName(a netip.AddrPort, p lvs.Protocol) string {
	return fmt.Sprintf("[%s]:%s:%d", a.Addr(), protocolName(p), a.Port())
}

// clampQuorum corrects, with a warning, a quorum above the total weight and a hysteresis that is not below the quorum.
func (b *Builder) clampQuorum(v *virtualBuild) {
	total := 0
	for i := range v.RealServers {
		total += int(v.RealServers[i].Destination.Weight)
	}

	if v.QuorumPercent == 0 && v.Quorum > total && len(v.patterns) == 0 {
		most := max(total, 1)
		b.Warn(v.At, "quorum", "%d is more than the sum of all weights, %d: it is set to %d", v.Quorum, total, most)
		v.Quorum = most
	}

	if v.HysteresisPercent == 0 && v.QuorumPercent == 0 && v.Hysteresis >= v.Quorum && v.Hysteresis > 0 {
		b.Warn(v.At, "hysteresis", "%d is not less than quorum %d: it is set to 0", v.Hysteresis, v.Quorum)
		v.Hysteresis = 0
	}
}
