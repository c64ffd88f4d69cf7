package plan

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A flow is the part of a FULLNAT connection that says which service opened it, and from which local address.
type flow struct {
	protocol lvs.Protocol
	virtual  netip.AddrPort
	local    netip.Addr
}

// leavingLocal returns the local addresses that the director would take off its interfaces, so that
// the servers' replies to them would stop. The host's own addresses stay.
func leavingLocal(services []lvs.ServiceState, next *config.Config, own []netip.Addr) map[netip.Addr]bool {
	leaving := map[netip.Addr]bool{}
	for i := range services {
		for _, a := range services[i].Local.All() {
			leaving[a] = true
		}
	}

	for _, a := range own {
		delete(leaving, a)
	}

	for _, l := range next.Local {
		delete(leaving, l.Addr)
	}

	listed := slices.Clone(next.VRRP.StaticAddresses)
	for i := range next.VRRP.Instances {
		listed = append(append(listed, next.VRRP.Instances[i].VIPs...), next.VRRP.Instances[i].Excluded...)
	}

	for i := range listed {
		delete(leaving, listed[i].Prefix.Addr())
	}

	return leaving
}

// countLocalLoss adds the connections from leaving local addresses to the virtual servers that
// would change. Some of them may be counted already, for a removed server, so a change keeps the
// larger number.
func (p *Plan) countLocalLoss(next *config.Config, lost map[flow]int) {
	services := map[string][]lvs.ServiceKey{}
	for i := range next.VirtualServers {
		services[next.VirtualServers[i].Name] = next.VirtualServers[i].Services
	}

	for i := range p.Changes {
		c := &p.Changes[i]
		n := 0
		for f, count := range lost {
			if c.Change == "changed" && slices.ContainsFunc(services[c.Name], f.belongsTo) {
				n += count
				delete(lost, f)
			}
		}

		if n > c.Connections {
			c.addDetail("local addresses are removed%s", lossText(n, 0))
			p.Connections += n - c.Connections
			c.Connections = n
		}
	}
}

// belongsTo reports whether a service can have opened the flow. A firewall mark may stand for any VIP.
func (f flow) belongsTo(k lvs.ServiceKey) bool {
	if k.Mark != 0 {
		return true
	}

	portMatches := k.Addr.Port() == 0 || k.Addr == f.virtual
	return k.Protocol == f.protocol && k.Addr.Addr() == f.virtual.Addr() && portMatches
}
