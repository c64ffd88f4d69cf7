package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// checkVIPs finds VIPs that no machine has, and VIPs that a machine has without being their director.
func checkVIPs(f *Facts) (problems []status.Problem) {
	for _, vip := range slices.SortedFunc(maps.Keys(f.vips), netip.Addr.Compare) {
		values := status.Values{"vip": vip.String(), "address_line": netip.PrefixFrom(vip, vip.BitLen()).String()}
		if code := f.placement(vip, values); code != "" {
			arriving := func(s *server) bool { return s.vip.Addr() == vip && f.At.Sub(s.clientAt) < quietTime }
			if code == problem.VIPNotHeld && slices.ContainsFunc(f.servers, arriving) { // until the router's entry expires
				values[problem.Tentative] = "true"
			}
			problems = append(problems, f.describe(code, values))
		}

		for _, mac := range f.owners[vip] {
			values := status.Values{"vip": vip.String(), "mac": mac.String()}
			if code := f.rival(vip, mac, values); code != "" {
				if code != problem.VRRPFiltered && f.stillArrives(vip) {
					values[problem.Tentative] = "true"
				}

				if d := f.routers[vip]; code == problem.VIPDuplicate && d != nil && d.mac == mac {
					values["machine"] = f.Host.defaultRoute(vip).gateway.String()
				}

				problems = append(problems, f.describe(code, values))
			}
		}
	}

	return problems
}

// placement returns the code for a VIP that this host should have and lacks, or has and should not; or "".
func (f *Facts) placement(vip netip.Addr, values status.Values) status.Code {
	state := f.vips[vip]
	if state.leftToPeer() && (state.exposed || f.Host.announces(vip) != "") {
		values["instance"] = state.router.Name
		values["state"] = state.router.State
		values["interface"], values["command"] = f.strayVIP(vip)
		return problem.VIPOnBackup
	}

	if !state.served || state.configured || f.Host.Holds(vip) || f.Host.routes[vip].local {
		return ""
	}

	owners, probed := f.owners[vip]
	values["interface"] = cmp.Or(f.Host.networkOf(vip).Interface, f.Host.routes[vip].device, "lo")
	values["command"] = fmt.Sprintf("ip address add %s dev %s",
		values["address_line"], shell.Quote(values["interface"]))

	switch {
	case len(owners) > 0, state.routed: // another director has it, or a router sends it here
		return ""
	case probed, f.IPVS && !state.packets: // ip_vs sees only packets for the host's own addresses
		return problem.VIPNotHeld
	case !state.packets && (!f.probing || !f.Host.networkOf(vip).Prefix.IsValid()):
		return problem.VIPUnused
	}

	return ""
}

const hideFromARP = "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"

// strayVIP returns the interface that has a VIP of another director, and the command that ends its
// ARP answers. A host that is also a real server needs the address, and a local route may cover
// other addresses, so these are only hidden.
func (f *Facts) strayVIP(vip netip.Addr) (device, command string) {
	device = f.Host.announces(vip)
	if device == "" {
		at := slices.IndexFunc(f.Host.Addresses, func(a Address) bool { return a.Prefix.Addr() == vip })
		if at < 0 {
			return f.Host.routes[vip].device, hideFromARP
		}

		device = f.Host.Addresses[at].Interface
		if slices.ContainsFunc(f.servers, func(s *server) bool { return f.Host.Holds(s.to.Addr()) }) {
			return device, hideFromARP
		}
	}

	return device, fmt.Sprintf("ip address flush dev %s to %v",
		shell.Quote(device), netip.PrefixFrom(vip, vip.BitLen()))
}

// rival returns the code for another machine that answers ARP or NDP for a VIP, or "".
func (f *Facts) rival(vip netip.Addr, mac probe.MAC, values status.Values) status.Code {
	state := f.vips[vip]
	switch s := f.serverWith(vip, mac); {
	case !f.Host.Holds(vip):
		return ""
	case state.instance != nil && f.filtersVRRP(vip, values): // the other director may be a real server too
		return problem.VRRPFiltered
	case s != nil:
		f.serverValues(s.to.Addr(), values)
		values["command"] = s.realServerCommand()
		return problem.ServerAnswersARP
	case state.router != nil && len(state.router.Alarms) > 0: // VRRP knows, and can say more
		return ""
	}

	return problem.VIPDuplicate
}

// serverWith returns the server that has a MAC, and that has a VIP for DR or TUN; or nil.
func (f *Facts) serverWith(vip netip.Addr, mac probe.MAC) *server {
	for _, s := range f.servers {
		own, known := f.macs[s.to.Addr()]
		if known && own == mac && s.vip.Addr() == vip && !s.forwarding.Translates() {
			return s
		}
	}

	return nil
}

// filtersVRRP reports whether the host's firewall drops the adverts for a VIP's instance, and then
// adds the rule to values.
func (f *Facts) filtersVRRP(vip netip.Addr, values status.Values) bool {
	in := f.vips[vip].instance
	if f.Firewall == nil {
		return false
	}

	advert := firewall.Packet{
		Protocol: firewall.VRRP,
		From:     vip.Next(),
		To:       netip.AddrPortFrom(in.Multicast, 0),
		In:       in.Interface,
	}

	if in.Family == lvs.IPv6 {
		advert.From = netip.MustParseAddr("fe80::1")
	}

	if len(in.Peers) > 0 {
		advert.From = in.Peers[0].Addr
		advert.To = netip.AddrPortFrom(cmp.Or(in.Source, f.sender(in.Interface, netip.Addr{}, advert.From)), 0)
	}

	rule, denied := f.Firewall.Denies(advert)
	if denied {
		values["instance"] = in.Name
		values["rule"] = rule.Name()
		values["text"] = rule.Text
	}

	return denied
}
