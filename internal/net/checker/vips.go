package checker

import (
	"net/netip"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// VIPs are the addresses that checks avoid as their source. A VIP may move to another director during a check, and a
// server that has it too, for direct routing or a tunnel, would send its answer to itself. A nil VIPs has none.
type VIPs struct {
	mu         sync.Mutex          // protects all fields
	onServers  map[netip.Addr]bool // by VIP: whether real servers have it too
	has4, has6 bool
	host       []hostAddress
	listed     time.Time // when host was read
}

// A hostAddress is an address that this host can send from, with the length of its network.
type hostAddress struct {
	prefix netip.Prefix
	link   int
}

// relistAfter is how long the list of the host's addresses is cached. The list is needed only when
// the kernel would choose a VIP as a check's source address.
const relistAfter = time.Second

func (v *VIPs) set(onServers map[netip.Addr]bool) {
	v.mu.Lock()
	defer v.mu.Unlock()

	v.onServers = onServers
	v.has4 = false
	v.has6 = false
	for vip := range onServers {
		v.has4 = v.has4 || vip.Is4()
		v.has6 = v.has6 || vip.Is6()
	}
}

// hasFamily reports whether any VIP has the same family, IPv4 or IPv6, as the given address.
func (v *VIPs) hasFamily(of netip.Addr) bool {
	if v == nil {
		return false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return of.Is4() && v.has4 || of.Is6() && v.has6
}

// avoid returns the source address for a check of a server, given the address that the kernel would
// choose. It replaces a VIP with another address of this host. It keeps the VIP if that is the
// server's address, or if no other address will do.
func (v *VIPs) avoid(chosen, server netip.Addr) netip.Addr {
	if v == nil || chosen == server {
		return chosen
	}

	v.mu.Lock()
	defer v.mu.Unlock()

	if _, isVIP := v.onServers[chosen]; !isVIP {
		return chosen
	}

	if time.Since(v.listed) >= relistAfter {
		if host, err := hostAddresses(); err == nil { // otherwise the last list is the best there is
			v.host = host
		}
		v.listed = time.Now()
	}

	return v.replacement(chosen, server)
}

// replacement returns the host's best source address to use in place of a VIP: one in the server's
// subnet, or else in the VIP's. The server may have no route back to an address in any other
// subnet. Such an address is therefore used only if the server has the VIP too, so that the VIP
// can't work at all. If no address fits, it returns the VIP.
func (v *VIPs) replacement(vip, server netip.Addr) netip.Addr {
	var held hostAddress
	for _, a := range v.host {
		if a.prefix.Addr() == vip {
			held = a
		}
	}

	for _, fits := range []func(hostAddress) bool{
		func(a hostAddress) bool { return a.prefix.Contains(server) },
		func(a hostAddress) bool { return a.prefix.Contains(vip) || held.prefix.Contains(a.prefix.Addr()) },
		func(a hostAddress) bool { return v.onServers[vip] && a.link == held.link },
		func(hostAddress) bool { return v.onServers[vip] },
	} {
		for _, a := range v.host {
			own := a.prefix.Addr()
			if _, isVIP := v.onServers[own]; !isVIP && own.Is4() == vip.Is4() && fits(a) {
				return own
			}
		}
	}

	return vip
}

const loopbackIndex = 1

// hostAddresses lists the global addresses that are ready for use. It skips lo, which holds VIPs of
// other clusters if the host is also a real server.
func hostAddresses() ([]hostAddress, error) {
	all, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, err
	}

	var usable []hostAddress
	for _, a := range all {
		addr, _ := netip.AddrFromSlice(a.IP)
		bits, _ := a.Mask.Size()
		if a.Scope == unix.RT_SCOPE_UNIVERSE &&
			a.LinkIndex != loopbackIndex &&
			a.Flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) == 0 {
			usable = append(usable, hostAddress{netip.PrefixFrom(addr.Unmap(), bits), a.LinkIndex})
		}
	}

	return usable, nil
}
