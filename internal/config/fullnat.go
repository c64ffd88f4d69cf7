package config

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// The keywords of FULLNAT come from Alibaba's LVS and from DPVS.
var fullNATRows = keyword.Table[Builder]{
	parse.Row("laddr_group_name",
		"the local_address_group for lb_kind FNAT; without it, the source is the director's own address",
		func(b *Builder, s *syntax.Statement) {
			b.virtual.LocalGroup = b.Text(s)
			b.virtual.localAt = s.At
		}),
	parse.Row("syn_proxy",
		"for TCP with NAT or FNAT: the director completes the client's handshake before it picks a server",
		(*Builder).readSynProxy),
	parse.Row("proxy_protocol",
		"v2 or disable; for TCP with FNAT: a PROXY header carries the client's address to the server",
		(*Builder).readProxyProtocol),
	parse.Ignored[Builder]("establish_timeout", "DPVS's; use drover timeouts set, or lvs_timeouts for all services"),
	parse.Ignored[Builder]("vip_bind_dev", "Alibaba's; list the VIP in virtual_ipaddress or static_ipaddress"),
	parse.Ignored[Builder]("hash_target", "DPVS's, for conhash; lvs_sched mh hashes the client's address"),
	parse.Ignored[Builder]("expire_quiescent_conn", "DPVS's; open connections to a server with weight 0 go on"),
	parse.Ignored[Builder]("daddr_group_name waddr_group_name", dpvsAccess),
}

var fullNATRootRows = keyword.Table[Builder]{
	parse.Row("local_address_group",
		"source addresses for lb_kind FNAT: an address or a range on each line, then optionally an interface",
		(*Builder).readLocalGroup),
	parse.Noted("deny_address_group allow_address_group",
		"DPVS's; a list that has addresses is an error: use drover acl",
		(*Builder).readAccessGroup),
}

const dpvsAccess = "DPVS's access lists are not applied: use drover acl"

// readAccessGroup accepts only an empty list, which denies no client. Generated files have one for each service.
func (b *Builder) readAccessGroup(s *syntax.Statement) {
	if len(s.Block) > 0 {
		b.Errorf(s, "%s", dpvsAccess)
	}
}

// readSynProxy reads a boolean, or the words of "ipvsadm --synproxy".
func (b *Builder) readSynProxy(s *syntax.Statement) {
	if word := joined(s.Values()); word == "enable" || word == "disable" {
		b.virtual.synProxy = word == "enable"
	} else if value, ok := b.Boolean(s); ok {
		b.virtual.synProxy = value
	}
}

func (b *Builder) readProxyProtocol(s *syntax.Statement) {
	switch text := b.Text(s); text {
	case "v2", "disable":
		b.virtual.proxyProtocol = text == "v2"
	case "":
	default:
		b.Errorf(s, "%q: expected v2 or disable", text)
	}
}

// FullNATServers returns the addresses of the servers that are reached by FULLNAT, the sorry server last.
func (v *VirtualServer) FullNATServers() (addrs []netip.Addr) {
	for _, d := range v.Destinations() {
		if d.Forwarding == lvs.FullNAT && d.Addr.IsValid() {
			addrs = append(addrs, d.Addr.Addr())
		}
	}
	return addrs
}

// Destinations returns the destinations of the real servers and the sorry server.
func (v *VirtualServer) Destinations() (all []lvs.Destination) {
	for i := range v.RealServers {
		all = append(all, v.RealServers[i].Destination)
	}

	if v.Sorry != nil {
		all = append(all, v.Sorry.Destination)
	}

	return all
}

// Uses reports whether one of the servers has this method, or one that is discovered will.
func (v *VirtualServer) Uses(method lvs.Forwarding) bool {
	servers := v.Destinations()
	for _, t := range v.Discover {
		servers = append(servers, v.Patterns(t)...)
	}
	return slices.ContainsFunc(servers, func(d lvs.Destination) bool { return d.Forwarding == method })
}

// AnnouncesFullNAT reports whether a virtual server that BGP announces uses FULLNAT.
func (c *Config) AnnouncesFullNAT() bool {
	return slices.ContainsFunc(c.VirtualServers, func(v VirtualServer) bool {
		return v.Announced && v.Uses(lvs.FullNAT)
	})
}

// methods returns the forwarding method of each server. It includes the virtual server's own if
// servers can be discovered.
func (v *virtualBuild) methods() (all []lvs.Forwarding) {
	for _, r := range v.reals {
		all = append(all, cmp.Or(r.method, v.method).forwarding)
	}

	if v.sorryAddr != nil {
		all = append(all, cmp.Or(v.sorryMethod, v.method).forwarding)
	}
	if len(v.Discover) > 0 {
		all = append(all, v.method.forwarding)
	}

	return all
}

// resolveProxies sets the flags of syn_proxy and proxy_protocol, or warns why they can't apply.
func (b *Builder) resolveProxies(v *virtualBuild) {
	tcp := v.protocol == lvs.TCP || v.protocol == lvs.ProtocolNone
	switch {
	case !v.synProxy:
	case !tcp || slices.ContainsFunc(v.methods(), func(f lvs.Forwarding) bool { return !f.Translates() }):
		b.Warn(v.At, "syn_proxy", "%s: it needs TCP, and NAT or FNAT for all servers: it is ignored", v.title())
	default:
		v.Template.Flags |= lvs.SynProxy
	}

	switch {
	case !v.proxyProtocol:
	case !tcp || !slices.Contains(v.methods(), lvs.FullNAT):
		b.Warn(v.At, "proxy_protocol", "%s: it needs TCP and FNAT: it is ignored", v.title())
	default:
		v.Template.Flags |= lvs.ProxyProtocol
	}
}

// warnOnePacket reports ops with FULLNAT, whose replies need an entry. A busy DNS service would run out of ports.
func (b *Builder) warnOnePacket(v *virtualBuild) {
	if v.Template.Flags&lvs.OnePacket != 0 && slices.Contains(v.methods(), lvs.FullNAT) {
		b.Warn(v.At, "ops", "%s: FNAT ignores it, and holds a port for each flow: shorten the UDP timeout", v.title())
	}
}

// wantsProxyHeader reports whether a check connects to a port on which its server expects a PROXY header.
func (v *virtualBuild) wantsProxyHeader(r *realBuild, c *checker.Check) bool {
	server := r.Destination.Addr
	getsHeaders := v.Template.Flags&lvs.ProxyProtocol != 0 && r.Destination.Forwarding.Translates()
	if !getsHeaders || c.Addr.Addr() != server.Addr() {
		return false
	}

	if c.Addr.Port() == server.Port() {
		return true
	}

	// A server without a port gets its clients on the ports of the services.
	hasCheckedPort := func(k lvs.ServiceKey) bool { return k.Addr.Port() == c.Addr.Port() }
	return server.Port() == 0 && slices.ContainsFunc(v.Services, hasCheckedPort)
}

// warnUnsynced reports a virtual server whose connections lvs_sync_daemon can't carry, unless connection_sync does.
func (b *Builder) warnUnsynced(v *VirtualServer) {
	if b.Config.Global.Sync != nil &&
		!b.SyncsConnections &&
		v.hasSynProxyOrFullNAT() {
		b.Warn(v.At, "virtual_server", "%s: lvs_sync_daemon does not sync FNAT or syn_proxy: use connection_sync",
			v.Name)
	}
}

// warnNeedsBPF reports a virtual server that ip_vs would refuse, in a file that chooses ip_vs.
func (b *Builder) warnNeedsBPF(v *VirtualServer) {
	if b.Config.Drover.DataPath == "ip_vs" && v.hasSynProxyOrFullNAT() {
		b.Warn(v.At, "virtual_server", "%s: data_path ip_vs has neither FNAT nor syn_proxy: use data_path bpf", v.Name)
	}
}

func (v *VirtualServer) hasSynProxyOrFullNAT() bool {
	return v.Template.Flags&lvs.SynProxy != 0 || len(v.FullNATServers()) > 0
}
