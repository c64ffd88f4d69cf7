package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// bgp returns the bgp block, or nil.
func (f *Facts) bgp() *bgpconf.BGP {
	if f.Config == nil {
		return nil
	}
	return bgpconf.Of(f.Config)
}

// checkBGP finds routes that lead to another machine, and VIPs whose stray packets loop.
func checkBGP(f *Facts) (problems []status.Problem) {
	bgp := f.bgp()
	if bgp == nil {
		return nil
	}

	var foreign []netip.Addr
	for i := range bgp.Neighbors {
		for _, hop := range []netip.Addr{bgp.Neighbors[i].NextHop4, bgp.Neighbors[i].NextHop6} {
			// A next hop that a vrrp_instance moves is meant to be elsewhere at times.
			if hop.IsValid() && !f.Host.Holds(hop) && f.vips[hop].instance == nil && !slices.Contains(foreign, hop) {
				foreign = append(foreign, hop)
				problems = append(problems, f.describe(problem.BGPNextHop, status.Values{"address": hop.String()}))
			}
		}
	}

	if vip := f.Host.loop; vip.IsValid() {
		command := fmt.Sprintf("ip address add %s dev lo", netip.PrefixFrom(vip, vip.BitLen()))
		problems = append(problems, f.describe(problem.BGPLoop, status.Values{"vip": vip.String(), "command": command}))
	}

	return problems
}

// checkAnnouncedMethods finds the announced services in which ipvsadm has set NAT, which the file can't.
func checkAnnouncedMethods(f *Facts) (problems []status.Problem) {
	for i := range f.Services {
		s := &f.Services[i]
		at := slices.IndexFunc(s.Destinations, func(d lvs.Destination) bool { return d.Forwarding == lvs.Masquerade })
		if at >= 0 && s.Flags&lvs.ECMP != 0 {
			problems = append(problems, f.describe(problem.BGPTranslates, status.Values{
				"service": s.ServiceKey.String(),
				"server":  s.Destinations[at].Addr.String(),
				"method":  s.Destinations[at].Forwarding.String(),
			}))
		}
	}

	return problems
}

// readLoop looks for an announced VIP that the host would forward. The data path leaves it the
// packets that match no service, and the router returns them until their TTL ends.
func (h *Host) readLoop(bgp *bgpconf.BGP) {
	if bgp == nil {
		return
	}

	for i := range bgp.Neighbors {
		n := &bgp.Neighbors[i]
		found, err := netlink.RouteGet(n.Addr.Addr().AsSlice())
		if err != nil || len(found) == 0 || found[0].Type != unix.RTN_UNICAST {
			continue
		}

		// For IPv4 the lookup itself fails on an interface that does not forward.
		forwards6, _ := sysctl.Get("net/ipv6/conf/all/forwarding")
		for _, vip := range bgp.VIPs {
			forwardingOff := vip.Addr.Is6() && forwards6 != "1"
			if h.Holds(vip.Addr) || !n.Carries(vip.Addr) || forwardingOff {
				continue
			}

			arriving := &netlink.RouteGetOptions{IifIndex: found[0].LinkIndex}
			if vip.Addr.Is4() == n.Addr.Addr().Is4() {
				arriving.SrcAddr = n.Addr.Addr().AsSlice()
			}

			onward, err := netlink.RouteGetWithOptions(vip.Addr.AsSlice(), arriving)
			if err == nil && len(onward) > 0 && isToRouter(&onward[0]) {
				h.loop = vip.Addr
				return
			}
		}
	}
}

func isToRouter(r *netlink.Route) bool {
	return r.Type == unix.RTN_UNICAST && (r.Gw != nil || r.Via != nil)
}
