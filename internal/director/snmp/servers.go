package snmp

import (
	"cmp"
	"math"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// checkTables returns KEEPALIVED-MIB's group "check".
func checkTables(c *config.Config, running map[string]config.Running, counters *counterCache) []*agentx.Table {
	groups := addEach(entry(checkOID, 1), nil, c.Groups, func(g *config.Group) agentx.Row {
		return agentx.Row{2: agentx.String(c.Written(g.Name))}
	})
	members := entry(checkOID, 2)
	virtuals := entry(checkOID, 3)
	reals := entry(checkOID, 4)

	for i, g := range c.Groups {
		marksFirst := slices.SortedStableFunc(slices.Values(g.Lines), func(a, b config.GroupLine) int {
			return cmp.Compare(min(b.Mark, 1), min(a.Mark, 1))
		})
		addEach(members, agentx.OID{uint32(i + 1)}, marksFirst, memberRow)
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		state := running[v.Name]
		virtuals.Add(agentx.OID{uint32(i + 1)}, func() agentx.Row {
			return counters.fillVirtual(virtualRow(c, v, &state), v)
		})

		n := uint32(0)
		add := func(r *config.RealServer, s *config.RunningServer) {
			n++
			reals.Add(agentx.OID{uint32(i + 1), n}, func() agentx.Row {
				return counters.fillReal(realRow(v, r, s), v, r)
			})
		}

		if v.Sorry != nil {
			add(v.Sorry, nil)
		}

		for j := range state.Servers {
			add(&v.RealServers[j], &state.Servers[j])
		}
	}

	return append(lvsSettings(&c.Global), groups, members, virtuals, reals)
}

// memberRow returns a virtualServerGroupMemberEntry.
func memberRow(l *config.GroupLine) agentx.Row {
	if l.Mark != 0 {
		return agentx.Row{2: agentx.Integer(1), 3: agentx.Gauge(l.Mark), 8: {}}
	}

	row := agentx.Row{
		2: agentx.Integer(2),
		4: addressType(l.First),
		5: agentx.Address(l.First),
		8: agentx.Gauge(l.Port),
	}

	if l.First != l.Last {
		row[2] = agentx.Integer(3)
		row[5] = agentx.Value{}
		row[6] = agentx.Address(l.First)
		row[7] = agentx.Address(l.Last)
	}

	return row
}

// The enumerations of KEEPALIVED-MIB. It has no FULLNAT, which counts as NAT.
var (
	schedulers = []string{
		1: "rr",
		"wrr",
		"lc",
		"wlc",
		"lblc",
		"lblcr",
		"dh",
		"sh",
		"sed",
		"nq",
		"fo",
		"ovf",
		"mh",
		"twos",
	}
	protocols = map[lvs.Protocol]int{lvs.TCP: 1, lvs.UDP: 2, lvs.SCTP: 3, lvs.ProtocolNone: 4}
	methods   = map[lvs.Forwarding]int{lvs.Masquerade: 1, lvs.FullNAT: 1, lvs.DirectRoute: 2, lvs.Tunnel: 3}
)

// identity returns columns 2 to 8 of a virtual server: its type, and its group, mark or address.
func identity(c *config.Config, v *config.VirtualServer) agentx.Row {
	d := v.Defaults()
	row := agentx.Row{5: agentx.Truth(d.Family == lvs.IPv4), 8: agentx.Integer(protocols[d.Protocol])}
	switch {
	case v.Group != "":
		row[2] = agentx.Integer(3)
		row[3] = agentx.String(c.Written(v.Group))
	case v.Services[0].Mark != 0:
		row[2] = agentx.Integer(1)
		row[4] = agentx.Gauge(v.Services[0].Mark)
		row[8] = agentx.Value{}
	default:
		row[2] = agentx.Integer(2)
		row[6] = agentx.Address(v.Services[0].Addr.Addr())
		row[7] = agentx.Gauge(v.Services[0].Addr.Port())
	}

	return row
}

// virtualRow returns a virtualServerEntry without its counters.
func virtualRow(c *config.Config, v *config.VirtualServer, state *config.Running) agentx.Row {
	t := &v.Template
	d := v.Defaults()
	scheduler := slices.Index(schedulers, t.Scheduler)
	alive := 0

	if scheduler < 1 {
		scheduler = 99 // unknown
	}

	for i := range state.Servers {
		if state.Servers[i].Alive {
			alive++
		}
	}

	flag := func(f lvs.ServiceFlags) agentx.Value { return agentx.Truth(t.Flags&f != 0) }
	row := agentx.Row{
		9:  agentx.Integer(scheduler),
		10: agentx.Integer(methods[d.Destination.Forwarding]),
		11: agentx.Truth(true), // virtualServerStatus: the service exists
		12: optional(d.VirtualHost),
		13: agentx.Truth(t.Timeout > 0),
		14: seconds(t.Timeout).If(t.Timeout > 0),
		16: seconds(d.Delay),
		17: agentx.Truth(v.HASuspend),
		18: agentx.Truth(v.Alpha),
		19: agentx.Truth(v.Omega),
		20: agentx.Gauge(len(v.RealServers)),
		21: agentx.Gauge(alive),
		22: agentx.Gauge(v.Quorum),
		23: agentx.Truth(state.Quorum),
		24: command(v.QuorumUp),
		25: command(v.QuorumDown),
		26: agentx.Gauge(v.Hysteresis),
		37: flag(lvs.OnePacket),
		52: agentx.Truth(false), // hashed
		53: flag(lvs.SchedFlag1),
		54: flag(lvs.SchedFlag2),
		55: flag(lvs.SchedFlag3),
		56: agentx.Truth(!d.Inhibit),
		57: agentx.Gauge(d.Retry),
		58: seconds(d.RetryDelay),
		59: seconds(d.Warmup),
		60: agentx.Integer(d.Destination.Weight),
		61: agentx.Truth(v.SMTPAlert),
		62: flag(lvs.SchedFlag1),
		63: flag(lvs.SchedFlag2),
		64: microseconds(d.Delay),
		65: microseconds(d.RetryDelay),
		66: microseconds(d.Warmup),
		67: microseconds(d.Timeout),
		71: optional(v.SNMPName),
		72: program(v.QuorumUp),
		73: program(v.QuorumDown),
		78: {},
	}

	copy(row, identity(c, v))
	fillTunnel(row[68:], &d.Destination)
	vip := row[6].Bytes
	row[15] = agentx.Address(cmp.Or(t.Netmask, netip.AddrFrom4([4]byte{255, 255, 255, 255}))).If(len(vip) != 16)
	row[51] = agentx.Gauge(cmp.Or(uint32(t.PrefixLen), math.MaxUint32)).If(len(vip) != 4)

	return row
}

// fillTunnel sets three columns: a tunnel's type, port and checksum.
func fillTunnel(row agentx.Row, d *lvs.Destination) {
	if d.Forwarding == lvs.Tunnel {
		row[0] = agentx.Integer(d.TunnelType + 1)
		row[1] = agentx.Gauge(d.TunnelPort).If(d.TunnelType == lvs.GUE)
		row[2] = agentx.Integer(d.TunnelFlags + 1).If(d.TunnelType != lvs.IPIP)
	}
}

// realRow returns a realServerEntry without its counters. state is nil for a sorry server.
func realRow(v *config.VirtualServer, r *config.RealServer, state *config.RunningServer) agentx.Row {
	to := &r.Destination
	d := config.CheckDefaults{}
	if state != nil {
		d = v.DefaultsOf(r)
	}

	row := agentx.Row{
		2:  agentx.Truth(state != nil),
		3:  addressType(to.Addr.Addr()),
		4:  agentx.Address(to.Addr.Addr()),
		5:  agentx.Gauge(to.Addr.Port()),
		40: agentx.Integer(methods[to.Forwarding]),
		41: optional(d.VirtualHost),
		42: agentx.Truth(d.Alpha),
		43: agentx.Gauge(d.Retry),
		44: seconds(d.RetryDelay),
		45: seconds(d.Warmup),
		46: seconds(d.Delay),
		47: agentx.Truth(r.SMTPAlert),
		48: microseconds(d.RetryDelay),
		49: microseconds(d.Warmup),
		50: microseconds(d.Delay),
		51: microseconds(d.Timeout),
		55: optional(r.SNMPName),
		56: program(r.NotifyUp),
		57: program(r.NotifyDown),
		62: {},
	}

	fillTunnel(row[52:], to)
	if state == nil {
		return row
	}

	failed := 0
	for i := range state.Checks {
		if !state.Checks[i].Up {
			failed++
		}
	}

	row[6] = agentx.Truth(state.Alive)
	row[7] = agentx.Integer(max(state.Weight, 0))
	row[8] = agentx.Gauge(to.Upper).If(to.Upper > 0)
	row[9] = agentx.Gauge(to.Lower).If(to.Lower > 0)
	row[10] = agentx.Truth(!r.Inhibit)
	row[11] = command(r.NotifyUp)
	row[12] = command(r.NotifyDown)
	row[13] = agentx.Gauge(failed)

	return row
}
