package config

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A realBuild is a real server that is still being parsed.
type realBuild struct {
	RealServer
	settings
	addr      netip.AddrPort
	method    *method
	inhibit   *bool
	smtpAlert *bool
	slowStart *time.Duration
	weight    *int // nil: the virtual server's
	upper     int
	lower     int
	checks    []*checkBuild
}

var realKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("weight", "", parse.Int(0, math.MaxInt32, func(b *Builder) *int {
		b.real.weight = new(int)
		return b.real.weight
	})),
	parse.Row("lvs_method", "", readMethod(func(b *Builder) **method { return &b.real.method })),
	parse.Row("uthreshold", "", parse.Int(0, math.MaxInt32, func(b *Builder) *int { return &b.real.upper })),
	parse.Row("lthreshold", "", parse.Int(0, math.MaxInt32, func(b *Builder) *int { return &b.real.lower })),
	parse.Row("inhibit_on_failure", "", parse.OptionalBool(func(b *Builder) **bool { return &b.real.inhibit })),
	parse.Row("notify_up", "", parse.Program(func(b *Builder) **syntax.Script { return &b.real.NotifyUp })),
	parse.Row("notify_down", "", parse.Program(func(b *Builder) **syntax.Script { return &b.real.NotifyDown })),
	parse.Row("smtp_alert", "", parse.OptionalBool(func(b *Builder) **bool { return &b.real.smtpAlert })),
	parse.Row("virtualhost", "", parse.Text(func(b *Builder) *string { return &b.real.settings.virtualHost })),
	parse.Row("snmp_name", "", parse.Text(func(b *Builder) *string { return &b.real.SNMPName })),
	parse.Once("slow_start", "Drover's own: as in virtual_server",
		ownDuration(0, func(b *Builder) **time.Duration { return &b.real.slowStart })),
}, checkRows, serverSettingRows(func(b *Builder) *settings { return &b.real.settings }))

// readReal reads a real_server block.
func (b *Builder) readReal(s *syntax.Statement) {
	addr, ok := b.endpoint(s, 1)
	if !ok {
		return
	}

	v := b.virtual
	if v.key.Addr.IsValid() && lvs.FamilyOf(addr.Addr()) != v.key.Family && !v.reaches(addr.Addr()) {
		b.Errorf(s, "%s: its address family is not that of %s, and it is no tunnel: it is skipped", addr, v.title())
		return
	}

	r := &realBuild{addr: addr}
	r.At = s.At
	b.real = r
	parse.BlockOrEmpty(b, "real_server", realKeywords, s)
	b.real = nil
	b.virtual.reals = append(b.virtual.reals, r)
}

// reaches reports whether the lines read so far set a forwarding method that leads from the VIP to a server's family.
func (v *virtualBuild) reaches(server netip.Addr) bool {
	return v.method != nil && v.method.forwarding.Reaches(v.key.Family, lvs.FamilyOf(server))
}

// destination returns the lvs.Destination for a server that is reached by this method.
func (m *method) destination(addr netip.AddrPort, weight int) lvs.Destination {
	return lvs.Destination{
		Addr:        addr,
		Weight:      int32(weight),
		Forwarding:  m.forwarding,
		TunnelType:  m.tunnel,
		TunnelPort:  m.port,
		TunnelFlags: m.flags,
	}
}

// endpoint parses "ADDRESS [PORT]", starting at word i of the statement.
func (b *Builder) endpoint(s *syntax.Statement, i int) (netip.AddrPort, bool) {
	if len(s.Words) <= i {
		b.Errorf(s, "expected an address, and a port")
		return netip.AddrPort{}, false
	}

	a, ok := b.Address(s, s.Words[i])
	if !ok {
		return netip.AddrPort{}, false
	}

	port := 0
	if len(s.Words) > i+1 {
		port, ok = b.NumberIn(s, s.Words[i+1], 0, 65535)
		if !ok {
			return netip.AddrPort{}, false
		}
	}

	return netip.AddrPortFrom(a, uint16(port)), true
}
