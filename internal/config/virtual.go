package config

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A virtualBuild is a virtual server that is still being parsed. Whatever depends on later lines is resolved in
// finishVirtual.
type virtualBuild struct {
	VirtualServer
	settings
	key         lvs.ServiceKey // without the protocol; zero for a group
	family      lvs.Family     // ip_family; 0: not set
	protocol    lvs.Protocol
	method      *method
	sorryAddr   *netip.AddrPort
	sorryMethod *method
	sorryAt     syntax.Position
	inhibit     bool // inhibit_on_failure
	smtpAlert   *bool
	slowStart   time.Duration
	weight      int // for real servers that don't set their own

	localAt                 syntax.Position // of laddr_group_name
	synProxy, proxyProtocol bool

	weightByLoadAt syntax.Position
	quickProbe     bool

	sorryInhibit bool
	broken       bool // it can't be loaded, which was reported
	reals        []*realBuild
}

// A method is the forwarding method (lb_kind) with its tunnel options.
type method struct {
	forwarding lvs.Forwarding
	tunnel     lvs.TunnelType
	port       uint16
	flags      lvs.TunnelFlags
}

var virtualKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("lb_algo lvs_sched", "", (*Builder).readScheduler),
	parse.Row("lb_kind lvs_method", "", readMethod(func(b *Builder) **method { return &b.virtual.method })),
	parse.Row("protocol", "", (*Builder).readProtocol),
	parse.Row("persistence_timeout", "", (*Builder).readPersistence),
	parse.Row("persistence_granularity", "", (*Builder).readGranularity),
	parse.Refused[Builder]("persistence_engine",
		"persistence engines are not supported: persistence goes by client address"),
	parse.Row("ops", "", flag(lvs.OnePacket)),
	parse.Row("flag-1", "", flag(lvs.SchedFlag1)),
	parse.Row("flag-2", "", flag(lvs.SchedFlag2)),
	parse.Row("flag-3", "", flag(lvs.SchedFlag3)),
	parse.Row("sh-fallback", "", flagOf("sh", lvs.SchedFlag1)),
	parse.Row("sh-port", "", flagOf("sh", lvs.SchedFlag2)),
	parse.Row("mh-fallback", "", flagOf("mh", lvs.SchedFlag1)),
	parse.Row("mh-port", "", flagOf("mh", lvs.SchedFlag2)),
	parse.Noted("hashed", "it does nothing in keepalived either", flagOf("sh", 0)),
	parse.Row("ip_family", "", (*Builder).readFamily),
	parse.Row("ha_suspend", "its servers are checked only while this host has one of its addresses",
		looseBool(func(b *Builder) *bool { return &b.virtual.HASuspend })),
	parse.Row("smtp_alert", "", parse.OptionalBool(func(b *Builder) **bool { return &b.virtual.smtpAlert })),
	parse.Row("virtualhost", "", parse.Text(func(b *Builder) *string { return &b.virtual.settings.virtualHost })),
	parse.Row("snmp_name", "", parse.Text(func(b *Builder) *string { return &b.virtual.SNMPName })),
	parse.Row("omega", "", looseBool(func(b *Builder) *bool { return &b.virtual.Omega })),
	parse.Row("weight", "for real servers that don't set their own",
		parse.Int(0, math.MaxInt32, func(b *Builder) *int { return &b.virtual.weight })),
	parse.Row("quorum", "also in percent of the configured weights, as 60%", (*Builder).readQuorum),
	parse.Row("alpha", "", func(b *Builder, s *syntax.Statement) {
		b.virtual.settings.alpha = new(bool)
		looseBool(func(b *Builder) *bool { return b.virtual.settings.alpha })(b, s)
	}),
	parse.Row("hysteresis", "may also be a percentage of the configured weights", (*Builder).readHysteresis),
	parse.Row("quorum_up", "", parse.Program(func(b *Builder) **syntax.Script { return &b.virtual.QuorumUp })),
	parse.Row("quorum_down", "", parse.Program(func(b *Builder) **syntax.Script { return &b.virtual.QuorumDown })),
	parse.Row("sorry_server", "", (*Builder).readSorry),
	parse.Row("sorry_server_inhibit", "", func(b *Builder, s *syntax.Statement) {
		if b.virtual.sorryAddr == nil {
			b.Errorf(s, "it must come after sorry_server: it is ignored")
			return
		}
		looseBool(func(b *Builder) *bool { return &b.virtual.sorryInhibit })(b, s)
	}),
	parse.Row("sorry_server_lvs_method", "", func(b *Builder, s *syntax.Statement) {
		if b.virtual.sorryAddr == nil {
			b.Errorf(s, "it must come after sorry_server: it is ignored")
			return
		}
		readMethod(func(b *Builder) **method { return &b.virtual.sorryMethod })(b, s)
	}),
	parse.Row("inhibit_on_failure", "", looseBool(func(b *Builder) *bool { return &b.virtual.inhibit })),
	parse.Row("real_server", "", (*Builder).readReal),
	parse.Once("slow_start", "Drover's own: seconds in which the weight of a returning server rises to its full value",
		func(b *Builder, s *syntax.Statement) {
			if d, ok := b.OwnTimer(s, 0); ok {
				b.virtual.slowStart = d
			}
		}),
}, quickProbeRows, clientCheckRows, allowRows, fullNATRows, weightByLoadRows, serverSettingRows(func(b *Builder) *settings {
	return &b.virtual.settings
}))

// readVirtual reads a virtual_server block.
func (b *Builder) readVirtual(s *syntax.Statement) {
	v := &virtualBuild{weight: 1}
	v.At = s.At
	v.Quorum = 1
	v.raw.head = s.Text

	values := s.Values()
	switch {
	case len(values) == 0:
		b.Errorf(s, "expected an address and a port, fwmark N, or group NAME")
		return

	case values[0] == "group" && len(values) > 1:
		v.Group = values[1]

	case values[0] == "fwmark" && len(values) > 1:
		mark, err := strconv.ParseUint(values[1], 0, 32)
		if err != nil || mark == 0 {
			b.Errorf(s, "%q: expected a firewall mark from 1 to 4294967295", values[1])
			return
		}
		v.key.Mark = uint32(mark)

	default:
		addr, ok := b.endpoint(s, 1)
		if !ok {
			return
		}

		v.key.Addr = addr
		v.key.Family = lvs.FamilyOf(addr.Addr())

		if len(values) > 2 {
			b.Warn(s.At, s.Keyword(), "%s: expected nothing after the port", joined(values[2:]))
		}
	}

	if !s.HasBlock {
		b.Errorf(s, "expected a block { ... }")
		return
	}

	b.virtual = v
	parse.BlockOrEmpty(b, "virtual_server", virtualKeywords, s)
	b.findLostAllow(s.Block, false)
	b.virtual = nil
	b.servers = append(b.servers, v)
}
