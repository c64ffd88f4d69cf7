package config

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Server holds the checks of a part's block, and the settings that they inherit. It has no address.
type Server struct {
	real      realBuild
	statement syntax.Statement // if it is a real_server block
}

// NewServer returns a Server with another default for delay_loop.
func NewServer(delay time.Duration) *Server {
	return &Server{real: realBuild{settings: settings{delay: &delay}}}
}

// ReadServer reads a real_server block that has no address, and perhaps no port.
func (b *Builder) ReadServer(s *syntax.Statement, port uint16) *Server {
	server := &Server{statement: *s}
	b.real = &server.real
	b.real.At = s.At
	b.real.addr = netip.AddrPortFrom(netip.Addr{}, port)
	parse.BlockOrEmpty(b, "real_server", realKeywords, s)
	return server
}

// CheckRows returns the keywords that add a check to a Server. FILE_CHECK and BFD_CHECK are not among them. at returns
// the Builder that the part began with, and the Server.
func CheckRows[T any](at func(*T) (*Builder, *Server)) keyword.Table[T] {
	return serverRows(poolChecks, at)
}

// SettingRows returns the settings that the checks of a Server inherit, apart from those for their start.
func SettingRows[T any](at func(*T) (*Builder, *Server)) keyword.Table[T] {
	all := settingRows(0, func(b *Builder) *settings { return &b.real.settings })
	rows := only(all, "delay_loop", "connect_timeout", "retry", "delay_before_retry")
	return serverRows(append(rows, *poolSettings.Find("virtualhost")), at)
}

// serverRows makes keywords of real_server apply to a part's Server.
func serverRows[T any](table keyword.Table[Builder], at func(*T) (*Builder, *Server)) keyword.Table[T] {
	return keyword.Embed(table, func(part *T) *Builder {
		b, server := at(part)
		b.real = &server.real
		return b
	})
}

// A Draft is a check of a Server as its block writes it, without defaults.
type Draft struct {
	checker.Check
	ConnectIP, BindTo netip.Addr // invalid unless they are set
	ConnectPort       int
	HasVia            bool // the block has check_via

	check *checkBuild
	real  *realBuild
}

// Drafts returns the server's checks.
func (s *Server) Drafts() (all []Draft) {
	for _, c := range s.real.checks {
		all = append(all, Draft{c.Check, c.ip, c.bind, c.port, c.via != nil, c, &s.real})
	}
	return all
}

// FinishCheck builds the check of one address. It inherits from its Server, and then from around.
// The draft must have no role and no check_via. The result is false if the check must be dropped.
func (b *Builder) FinishCheck(d Draft, around *Server, addr netip.AddrPort) (checker.Check, bool) {
	return b.finishCheck(d.check, d.real, &virtualBuild{settings: around.real.settings}, addr)
}

// DirectService returns the name of the virtual server at target, if its servers have the VIP too.
// Otherwise it returns "".
func (b *Builder) DirectService(target netip.AddrPort) string {
	isTarget := func(k lvs.ServiceKey) bool {
		return k.Addr == target || k.Addr == netip.AddrPortFrom(target.Addr(), 0)
	}
	isDirect := func(f lvs.Forwarding) bool { return !f.Translates() }
	for _, v := range b.servers {
		if v.Name != "" &&
			target.Port() != 0 &&
			slices.ContainsFunc(v.Services, isTarget) &&
			slices.ContainsFunc(v.methods(), isDirect) {
			return v.Name
		}
	}

	return ""
}
