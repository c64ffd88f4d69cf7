package snmp

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

var active = agentx.Integer(1) // RowStatus

// inRFC2787 reports whether the MIB of RFC 2787 can show the instance. The MIB of RFC 6527 shows instances of both
// VRRP versions.
func inRFC2787(in *vrrpconf.Instance) bool {
	return in.Version == 2 && in.Family == lvs.IPv4 && len(in.VIPs) > 0
}

// index2787 returns ifIndex and VRID.
func (r *routers) index2787(in *vrrpconf.Instance) agentx.OID {
	return agentx.OID{uint32(r.host.Links[in.Interface].Index), uint32(in.VRID)}
}

// index6527 adds the address type.
func (r *routers) index6527(in *vrrpconf.Instance) agentx.OID {
	return r.index2787(in).Child(uint32(addressType(in.VIPs[0].Prefix.Addr()).Number))
}

// addVIPs adds the rows of a table of associated addresses. As in keepalived, no length precedes an
// address in the index.
func addVIPs(t *agentx.Table, index agentx.OID, in *vrrpconf.Instance) {
	for i := range in.VIPs {
		vip := index.Child()
		for _, b := range in.VIPs[i].Prefix.Addr().AsSlice() {
			vip = append(vip, uint32(b))
		}
		t.Add(vip, func() agentx.Row { return agentx.Row{2: active} })
	}
}

// rfcState returns initialize(1), backup(2) or master(3). The RFCs have no FAULT.
func rfcState(s vrrp.State) agentx.Value { return agentx.Integer(s%vrrp.Failed + 1) }

// mac returns the address of an instance's VMAC, or else of its interface.
func (r *routers) mac(in *vrrpconf.Instance) agentx.Value {
	mac := in.VirtualMAC()
	if in.HasVMAC() {
		return agentx.String(string(mac[:]))
	}
	return agentx.String(string(r.host.Links[in.Interface].MAC))
}

// rfc2787 returns VRRP-MIB.
func (r *routers) rfc2787() []*agentx.Table {
	operations := entry(rfc2787OID, 1, 3)
	addresses := entry(rfc2787OID, 1, 4)
	statistics := entry(rfc2787OID, 2, 4)
	var checksums, versions uint64
	for i := range r.VRRP.Instances {
		in := &r.VRRP.Instances[i]
		if r.blind || !inRFC2787(in) {
			continue
		}

		s := r.status(in.Name)
		index := r.index2787(in)
		n := &s.Stats
		faults := s.Stats.Faults
		checksums = checksums + faults[vrrp.FaultChecksum]
		versions = versions + faults[vrrp.FaultVersion]
		addVIPs(addresses, index, in)

		operations.Add(index, func() agentx.Row {
			return agentx.Row{
				2:  r.mac(in),
				3:  rfcState(s.State),
				4:  agentx.Integer(1),
				5:  agentx.Integer(in.Priority),
				6:  agentx.Integer(len(in.VIPs)),
				7:  agentx.IPAddress(s.LastAdvert.Addr),
				8:  agentx.IPAddress(s.Source),
				9:  agentx.Integer(s.Auth + 1),
				11: agentx.Integer(in.Advert / time.Second),
				12: agentx.Truth(!in.NoPreempt),
				13: agentx.Ticks(0),
				14: agentx.Integer(1),
				15: active,
			}
		})

		statistics.Add(index, func() (row agentx.Row) {
			row = agentx.Row{{}}
			for _, count := range []uint64{
				n.BecameMaster, n.Received, faults[vrrp.FaultInterval], faults[vrrp.FaultAuth], faults[vrrp.FaultTTL], n.ZeroReceived, n.ZeroSent,
				faults[vrrp.FaultType], faults[vrrp.FaultAddressList], faults[vrrp.FaultAuthType], faults[vrrp.FaultAuthMatch], faults[vrrp.FaultLength],
			} {
				row = append(row, agentx.Counter(count))
			}

			return row
		})
	}

	return []*agentx.Table{
		agentx.Scalars(rfc2787OID.Child(1), agentx.Row{1: agentx.Integer(2), 2: agentx.Truth(r.Global.SNMP.Traps)}), operations, addresses,
		// A segment may have other virtual routers, so keepalived counts no VRID errors.
		agentx.Scalars(rfc2787OID.Child(2), agentx.Row{1: agentx.Counter(checksums), 2: agentx.Counter(versions), 3: agentx.Counter(0)}), statistics,
	}
}

// protocolErrors are the values of vrrpv3StatisticsProtoErrReason.
var protocolErrors = map[vrrp.Fault]int{vrrp.FaultTTL: 1, vrrp.FaultVersion: 2, vrrp.FaultChecksum: 3}

// rfc6527 returns VRRPV3-MIB.
func (r *routers) rfc6527() []*agentx.Table {
	operations := entry(rfc6527OID, 1, 1, 1)
	addresses := entry(rfc6527OID, 1, 1, 2)
	statistics := entry(rfc6527OID, 1, 2, 5)
	var checksums, versions uint64
	for i := range r.VRRP.Instances {
		in := &r.VRRP.Instances[i]
		if r.blind || len(in.VIPs) == 0 {
			continue
		}

		s := r.status(in.Name)
		index := r.index6527(in)
		n := &s.Stats
		faults := s.Stats.Faults
		checksums = checksums + faults[vrrp.FaultChecksum]
		versions = versions + faults[vrrp.FaultVersion]
		addVIPs(addresses, index, in)
		operations.Add(index, func() agentx.Row { return r.operationsRow(in, s) })

		statistics.Add(index, func() agentx.Row {
			return agentx.Row{
				1:  agentx.Counter(n.BecameMaster),
				2:  agentx.Integer(s.Reason),
				3:  agentx.Counter64(n.Received),
				4:  agentx.Counter64(faults[vrrp.FaultInterval]),
				5:  agentx.Counter64(faults[vrrp.FaultTTL]),
				6:  agentx.Integer(protocolErrors[n.LastHeaderFault]),
				7:  agentx.Counter64(n.ZeroReceived),
				8:  agentx.Counter64(n.ZeroSent),
				9:  agentx.Counter64(faults[vrrp.FaultType]),
				10: agentx.Counter64(faults[vrrp.FaultAddressList]),
				11: agentx.Counter64(faults[vrrp.FaultLength]),
				12: agentx.Ticks(0),
				13: agentx.Gauge(in.Advert.Milliseconds()),
			}
		})
	}

	totals := agentx.Row{
		1: agentx.Counter64(checksums),
		2: agentx.Counter64(versions),
		3: agentx.Counter64(0),
		4: agentx.Ticks(0),
	}

	return []*agentx.Table{operations, addresses, agentx.Scalars(rfc6527OID.Child(1, 2), totals), statistics}
}

// operationsRow returns a vrrpv3OperationsEntry.
func (r *routers) operationsRow(in *vrrpconf.Instance, s *vrrp.Status) agentx.Row {
	none := netip.IPv4Unspecified()
	master := s.LastAdvert.Addr
	uptime := time.Duration(0)

	if in.Family == lvs.IPv6 {
		none = netip.IPv6Unspecified()
	}
	if s.State == vrrp.Master {
		master = s.Source
	}
	if s.State == vrrp.Master || s.State == vrrp.Backup {
		uptime = r.uptime
	}

	return agentx.Row{
		3:  agentx.Address(cmp.Or(master, none)),
		4:  agentx.Address(cmp.Or(s.Source, none)),
		5:  r.mac(in),
		6:  rfcState(s.State),
		7:  agentx.Gauge(in.Priority),
		8:  agentx.Integer(len(in.VIPs)),
		9:  agentx.Integer(in.Advert / centisecond),
		10: agentx.Truth(!in.NoPreempt),
		11: agentx.Truth(!in.NoAccept),
		12: agentx.Ticks(uptime),
		13: active,
	}
}
