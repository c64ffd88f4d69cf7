package snmp

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

const centisecond = 10 * time.Millisecond

// routers is all that the three MIBs of VRRP show, at one moment.
type routers struct {
	*config.Config
	running *config.RunningVRRP
	host    *Host
	blind   bool // the host could not be read
	uptime  time.Duration
}

func (p *Part) readRouters(c *config.Config) *routers {
	r := &routers{Config: c, running: p.sources.VRRP(), uptime: time.Since(p.started)}
	var err error
	if r.host, err = p.sources.Host(); err != nil {
		r.host = &Host{}
		r.blind = true
	}

	return r
}

// status returns the state of an instance. During a reload, that may be INIT for a moment.
func (r *routers) status(name string) *vrrp.Status {
	if s := r.running.Routers[name]; s != nil {
		return s
	}
	return &vrrp.Status{}
}

func (r *routers) state(name string) vrrp.State { return r.status(name).State }

func (r *routers) name(name string) agentx.Value { return agentx.String(r.Written(name)) }

// tables returns KEEPALIVED-MIB's group "vrrp".
func (r *routers) tables() []*agentx.Table {
	v := &r.VRRP
	members := entry(vrrpOID, 2)
	addresses := entry(vrrpOID, 6)
	ofInstances := newTrackTables(4, 5, 12, 17, 20)

	ofGroups := newTrackTables(14, 15, 16, 19, 22)
	for i := range v.Groups {
		index := agentx.OID{uint32(i + 1)}
		addEach(members, index, v.Groups[i].Members, func(name *string) agentx.Row {
			return agentx.Row{2: r.name(*name)}
		})
		r.addTracked(ofGroups, index, &v.Groups[i].Track)
	}

	addEach(addresses, agentx.OID{0}, v.StaticAddresses, func(a *vrrpconf.VIP) agentx.Row {
		return r.addressRow(a, v.StaticDevice(a), false)
	})

	for i := range v.Instances {
		in := &v.Instances[i]
		index := agentx.OID{uint32(i + 1)}
		r.addTracked(ofInstances, index, &in.Track)

		for j, a := range slices.Concat(in.VIPs, in.Excluded) {
			device := cmp.Or(a.Device, in.Interface)
			if in.OnVMAC(&a) {
				device = in.VMAC.On[device]
			}

			addresses.Add(index.Child(uint32(j+1)), func() agentx.Row {
				return r.addressRow(&a, device, j < len(in.VIPs))
			})
		}
	}

	return slices.Concat([]*agentx.Table{
		addEach(entry(vrrpOID, 1), nil, v.Groups, r.groupRow), members, addEach(entry(vrrpOID, 3), nil, v.Instances, r.instanceRow), addresses,
	}, ofInstances[:], ofGroups[:], r.trackerTables())
}

func notifies(n *vrrpconf.Notify) agentx.Value {
	return agentx.Truth(cmp.Or(n.Any, n.Master, n.Backup, n.Fault, n.Stop, n.Deleted, n.LowerPriority) != nil)
}

func (r *routers) groupRow(g *vrrpconf.SyncGroup) agentx.Row {
	n := &g.Notify
	return agentx.Row{
		2:  r.name(g.Name),
		3:  agentx.Integer(vrrp.GroupState(g.Members, r.state)),
		4:  agentx.Truth(g.SMTPAlert),
		5:  notifies(n),
		6:  command(n.Master),
		7:  command(n.Backup),
		8:  command(n.Fault),
		9:  command(n.Any),
		10: agentx.Truth(g.TrackingWeights),
		11: command(n.Stop),
	}
}

func initialState(in *vrrpconf.Instance) agentx.Value {
	if in.Master || in.Priority == vrrp.OwnerPriority {
		return agentx.Integer(vrrp.Master)
	}
	return agentx.Integer(vrrp.Backup)
}

// primaryInterface returns the interface that keepalived names for an instance: its VMAC, if it has one.
func primaryInterface(in *vrrpconf.Instance) string {
	if in.VMAC != nil {
		return cmp.Or(in.VMAC.On[in.Interface], in.Interface)
	}
	return in.Interface
}

// instanceRow returns a vrrpInstanceEntry.
func (r *routers) instanceRow(in *vrrpconf.Instance) agentx.Row {
	s := r.status(in.Name)
	n := &in.Notify
	multicast := len(in.Peers) == 0

	advert := seconds(in.Advert)
	accept := agentx.Integer(0)
	if in.Version == 3 {
		advert = agentx.Gauge(in.Advert / centisecond)
		accept = agentx.Truth(!in.NoAccept)
	}

	var syncsOn string
	if d := r.Global.Sync; d != nil && d.Instance == in.Name {
		syncsOn = d.Daemon.Interface
	}

	return agentx.Row{
		2:  r.name(in.Name),
		3:  agentx.Gauge(in.VRID),
		4:  agentx.Integer(s.State),
		5:  initialState(in),
		6:  agentx.Integer(s.State), // wanted
		7:  agentx.Integer(in.Priority),
		8:  agentx.Integer(s.Priority),
		9:  agentx.Truth(s.State == vrrp.Master), // its VIPs are set
		10: optional(primaryInterface(in)),
		11: agentx.Truth(len(in.Track.Interfaces) > 0), // the MIB calls it vrrpInstanceTrackPrimaryIf
		12: advert,
		13: agentx.Truth(!in.NoPreempt),
		14: seconds(in.PreemptDelay),
		15: agentx.Integer(s.Auth),
		16: agentx.Truth(syncsOn != ""),
		17: optional(syncsOn),
		18: optional(r.Written(s.SyncGroup)),
		19: seconds(in.GARP.Delay),
		20: agentx.Truth(in.SMTPAlert),
		21: notifies(n),
		22: command(n.Master),
		23: command(n.Backup),
		24: command(n.Fault),
		25: command(n.Stop),
		26: command(n.Any),
		27: accept,
		28: agentx.Truth(in.Promote),
		29: agentx.Truth(false), // linkbeat_use_polling
		30: agentx.Integer(in.Version),
		31: command(n.LowerPriority),
		32: command(n.Deleted),
		33: agentx.Truth(n.ReportDeleted),
		34: addressType(in.Multicast).If(multicast),
		35: agentx.Address(in.Multicast).If(multicast),
		36: agentx.Truth(in.ChecksumAsV2),
	}
}

// scopes maps Linux's scopes to InetScopeType: global, site, link and host.
var scopes = map[int]int{0: 14, 200: 5, 253: 2, 254: 1}

// addressRow returns a vrrpAddressEntry.
func (r *routers) addressRow(a *vrrpconf.VIP, device string, advertised bool) agentx.Row {
	addr := a.Prefix.Addr()
	return agentx.Row{
		2:  addressType(addr),
		3:  agentx.Address(addr),
		4:  agentx.Address(cmp.Or(a.BroadcastAddr(), netip.IPv4Unspecified())).If(addr.Is4()),
		5:  agentx.Gauge(a.Prefix.Bits()),
		6:  agentx.Integer(scopes[a.Scope]),
		7:  agentx.Integer(r.host.Links[device].Index).If(!r.blind),
		8:  agentx.String(device),
		9:  optional(a.Label),
		10: agentx.Truth(r.host.Addresses[addr]).If(!r.blind),
		11: agentx.Truth(advertised),
		12: agentx.Address(a.Peer.Addr()),
	}
}
