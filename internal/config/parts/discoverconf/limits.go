package discoverconf

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// limit records, in each block with a source, what the rest of the file rules out.
func limit(c *config.Config) {
	if !slices.ContainsFunc(Of(c), func(d *Discover) bool { return d.Source.Kind != "" }) {
		return
	}

	vips := map[netip.Addr]bool{}
	for vip := range c.VRRP.Owners() {
		vips[vip] = true
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		var ports []uint16
		for _, k := range v.Services {
			vips[k.Addr.Addr()] = true
			ports = append(ports, k.Addr.Port())
		}

		for _, d := range Of(c) {
			for _, p := range v.Patterns(d.template) {
				if !p.Forwarding.Translates() && !slices.Contains(ports, 0) {
					d.direct = append(d.direct, directService{lvs.FamilyOf(p.Addr.Addr()), ports})
				}
			}
		}
	}

	for _, d := range Of(c) {
		if d.Source.Kind != "" {
			d.vips = vips
		}
	}
}

// A directService is a virtual server that reaches the found servers of one family by DR or TUN, so on its own ports.
type directService struct {
	family lvs.Family
	ports  []uint16
}

// Refuses returns why a found server can't have this address and port, or "" if it can. Port 0
// means that none is listed.
func (d *Discover) Refuses(server netip.AddrPort) string {
	a := server.Addr()
	port := server.Port()
	contains := func(p netip.Prefix) bool { return p.Contains(a) }
	switch {
	case d.vips[a] && d.Source.ZooKeeper != nil:
		return "it is a VIP: a Dubbo provider with the VIP on lo registers that as its own address, so set DUBBO_IP_TO_REGISTRY there"
	case d.vips[a]:
		return "it is a VIP: expected the server's own address"
	case !slices.ContainsFunc(d.Networks, contains), slices.ContainsFunc(d.excepted, contains):
		return "its address is in no network of the discover block"
	case port == 0 && d.needsPort:
		return "it has no port: write one after real_server in the discover block"
	}

	for _, s := range d.direct {
		if port != 0 && d.Port == 0 && s.family == lvs.FamilyOf(a) && !slices.Contains(s.ports, port) {
			return fmt.Sprintf("DR and TUN can't change port %d to %d: use NAT, or write real_server %[1]d in the discover block",
				s.ports[0], port)
		}
	}

	return config.InvalidAddress(a)
}
