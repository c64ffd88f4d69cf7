package bgpconf

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Finish implements config.PartBuilder.
func (b *builder) Finish(stage config.Stage) {
	if b.bgp != nil && stage == config.AfterVRRP {
		b.finishBGP(b.bgp)
		b.finishECMP()
	}
}

// finishBGP decides which VIPs are announced, and drops the virtual servers that several directors can't serve at once.
func (b *builder) finishBGP(c *BGP) {
	if b.Config.Drover.DataPath == "ip_vs" {
		b.ErrorAt(c.At, "bgp", "data_path ip_vs resets connections that move between directors: BGP is off")
		return
	}

	config.Set(b.Config, c)
	for i := range c.Neighbors {
		if c.Neighbors[i].wantsBFD {
			b.linkBFD(&c.Neighbors[i])
		}
	}

	vrrpOwners := b.Config.VRRP.Owners()
	servers := map[netip.Addr][]string{}
	all := b.Config.VirtualServers

	b.Config.VirtualServers = nil
	for i := range all {
		v := &all[i]
		vips := slices.DeleteFunc(c.vipsOf(v), func(a netip.Addr) bool { return vrrpOwners[a] != "" })
		if len(vips) > 0 && !b.announce(v) {
			continue
		}

		for _, a := range vips {
			servers[a] = append(servers[a], v.Name)
		}

		b.Config.VirtualServers = append(b.Config.VirtualServers, *v)
	}

	for a, names := range servers {
		c.VIPs = append(c.VIPs, AnnouncedVIP{Addr: a, VirtualServers: names})
	}

	slices.SortFunc(c.VIPs, func(x, y AnnouncedVIP) int { return x.Addr.Compare(y.Addr) })

	for _, l := range c.listed {
		if name := vrrpOwners[l.addr]; name != "" {
			b.ErrorAt(l.at, "vip", "%s belongs to vrrp_instance %s: it is not announced", l.addr, name)
		} else if l.addr.IsValid() && servers[l.addr] == nil {
			b.ErrorAt(l.at, "vip", "%s: no virtual_server serves it: it is not announced", l.addr)
		}
	}

	b.adviseBGP(c)
	b.checkLocal(c)
}

// vipsOf returns the virtual server's addresses that the block selects.
func (c *BGP) vipsOf(v *config.VirtualServer) (vips []netip.Addr) {
	for _, k := range v.Services {
		if a := k.Addr.Addr(); len(c.listed) == 0 && k.Mark == 0 && config.InvalidAddress(a) == "" {
			vips = append(vips, a)
		}

		for _, l := range c.listed {
			if l.selects(k) {
				vips = append(vips, l.addr)
			}
		}
	}

	slices.SortFunc(vips, netip.Addr.Compare)
	return slices.Compact(vips)
}

// selects reports whether a vip line names the service, by its address or by its firewall mark.
func (l listedVIP) selects(k lvs.ServiceKey) bool {
	if !l.addr.IsValid() || lvs.FamilyOf(l.addr) != k.Family {
		return false
	}
	if k.Mark != 0 {
		return k.Mark == l.mark
	}

	return l.addr == k.Addr.Addr()
}

// announce marks a virtual server as announced, or reports why it can't be and returns false.
func (b *builder) announce(v *config.VirtualServer) bool {
	if v.Uses(lvs.Masquerade) {
		b.ErrorAt(v.At, "virtual_server", "%s is not loaded: with bgp all directors are active, but NAT needs "+
			"both directions to pass the same one: use DR, TUN or FNAT, or give the VIP to a vrrp_instance", v.Name)
		return false
	}

	if v.HASuspend {
		b.Warn(v.At, "ha_suspend", "%s: with bgp its VIP needs no interface: it is ignored", v.Name)
	}

	v.Announced = true
	v.HASuspend = false
	return true
}

func (b *builder) adviseBGP(c *BGP) {
	advise := func(reason string) {
		b.Add(syntax.Finding{At: c.At, Severity: syntax.Warning, Keyword: "bgp", Reason: reason, Advice: true})
	}
	i := slices.IndexFunc(c.VIPs, func(vip AnnouncedVIP) bool { return !c.Carries(vip.Addr) })
	if i >= 0 && len(c.Neighbors) > 0 {
		b.Warn(c.At, "bgp", "no neighbor gets %s: add a neighbor or a next_hop of its address family", c.VIPs[i].Addr)
	}

	switch synced := b.SyncsConnections; {
	case len(c.VIPs) == 0:
		advise("there is nothing to announce: expected a virtual_server whose VIP no vrrp_instance holds")
	case !synced && c.GracefulRestart == 0:
		advise("without connection_sync, connections break when a router moves them to another director")
	case synced && c.GracefulRestart > 0:
		advise("with graceful_restart, routers go on sending to a dead director: use it only for a single one")
	}
}

func write(p *config.Writer, file *config.Config) {
	if c := Of(file); c != nil {
		p.Block("BGP block", "", func() { c.write(p) })
	}
}

func (c *BGP) write(p *config.Writer) {
	address := func(name string, a netip.Addr) {
		if a.IsValid() {
			p.Value(name, a.String())
		}
	}

	p.Value("local AS", int(c.AS))
	address("router ID", c.RouterID)

	for _, vip := range c.VIPs {
		p.Each("vip", vip.Addr.String())
	}

	for _, community := range c.Communities {
		p.Each("community value", fmt.Sprintf("%d:%d", community>>16, community&0xffff))
	}

	if c.MED != nil {
		p.Always("MED", int(*c.MED))
	}

	p.Value("graceful restart", c.GracefulRestart)
	p.Always("withdraw delay", c.WithdrawDelay)
	p.Value("withdraw without quorum", c.WithdrawWithoutQuorum)

	for i := range c.Neighbors {
		n := &c.Neighbors[i]
		p.Block("neighbor", n.Addr.Addr().String(), func() {
			p.Value("remote AS", int(n.AS))
			p.Value("port", int(n.Addr.Port()))
			address("source", n.Source)
			p.Value("password file", n.PasswordFile)
			p.Value("hold time", n.HoldTime)
			p.Value("multihop", n.Multihop)
			address("IPv4 next hop", n.NextHop4)
			address("IPv6 next hop", n.NextHop6)
			p.Value("BFD", n.BFD)
		})
	}
}
