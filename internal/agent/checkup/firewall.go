package checkup

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// rules say what netfilter does with a connection's first packet. A firewall.Ruleset implements them.
type rules interface {
	DestinationNAT(firewall.Packet) (firewall.Place, bool)
	Denies(firewall.Packet) (firewall.Place, bool)
}

// arrivals returns the first packet of a far client to a VIP, once for each address of an ordinary interface, and that
// address. It returns none if there are no rules to try them on.
func (c *checkup) arrivals(vip netip.AddrPort) (packets []firewall.Packet, own []netip.Addr) {
	client := netip.MustParseAddr("203.0.113.1") // stands for any; nothing is sent with it
	if vip.Addr().Is6() {
		client = netip.MustParseAddr("2001:db8:ffff::1")
	}

	for _, d := range c.facts.devices {
		for _, p := range d.addresses {
			if c.facts.firewall != nil && c.Mode != NAT && d.up && !d.hides() && p.Addr().Is4() == client.Is4() {
				packets = append(packets, firewall.Packet{Protocol: lvs.TCP, From: client, To: vip, In: d.name})
				own = append(own, p.Addr())
			}
		}
	}

	return packets, own
}

// redirected reports whether a REDIRECT or DNAT rule takes a VIP's packets, so that the server needs no VIP. Without a
// port, a rule for one of the web's ports counts.
func (c *checkup) redirected(vip netip.AddrPort) bool {
	if vip.Port() == 0 {
		return slices.ContainsFunc(webPorts, func(port uint16) bool {
			return c.redirected(netip.AddrPortFrom(vip.Addr(), port))
		})
	}

	packets, _ := c.arrivals(vip)
	return slices.ContainsFunc(packets, func(p firewall.Packet) bool {
		_, tcp := c.facts.firewall.DestinationNAT(p)
		p.Protocol = lvs.UDP
		_, udp := c.facts.firewall.DestinationNAT(p)
		return tcp || udp
	})
}

// filter checks that the firewall lets TCP clients in at a VIP's port. A rule that also denies them at the server's own
// address may be meant to, so it only gets a note.
func (c *checkup) filter(vip netip.AddrPort) {
	packets, own := c.arrivals(vip)
	if vip.Port() == 0 || len(packets) == 0 || c.Mode == TUN { // a tunnel's packets may arrive on another interface
		return
	}

	var rule firewall.Place
	onlyVIP := false
	for i, p := range packets {
		var denied bool
		rule, denied = c.facts.firewall.Denies(p)
		if !denied {
			return
		}

		p.To = netip.AddrPortFrom(own[i], vip.Port())
		_, denied = c.facts.firewall.Denies(p)
		onlyVIP = onlyVIP || !denied
	}

	if onlyVIP {
		c.report.Add(problem.VIPFiltered, status.Values{
			"service": vip.String(),
			"rule":    rule.Name(),
			"text":    rule.Text,
		})
		return
	}

	c.report.Skip("whether the firewall lets your clients in: "+rule.Name()+" denies TCP to "+vip.String()+" from other networks",
		"防火墙是否放行你的客户端："+rule.Name()+" 拒绝了其他网段发往 "+vip.String()+" 的 TCP 连接")
}
