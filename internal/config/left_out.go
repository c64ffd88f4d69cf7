package config

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
)

// leaveOut warns that the named real server is skipped, and adds it to Config.LeftOut. An empty
// name (server) means that the whole virtual server v is skipped.
func (b *Builder) leaveOut(at syntax.Position, keyword string, v *virtualBuild, server, reason string) {
	b.Warn(at, keyword, "%s: %s: it is left out", cmp.Or(server, v.title()), reason)
	b.LeftOut = append(b.LeftOut, parse.LeftOut{
		Finding:       syntax.Finding{At: at, Severity: syntax.Warning, Keyword: keyword, Reason: reason},
		VirtualServer: v.Name,
		RealServer:    server,
	})
}

// InvalidAddress returns the reason why a real server can't have this address, or "" if it can. ip_vs rejects the same
// addresses.
func InvalidAddress(a netip.Addr) string {
	broadcast := netip.AddrFrom4([4]byte{255, 255, 255, 255})
	switch {
	case a.IsUnspecified():
		return "expected the address of a host"
	case a.IsMulticast():
		return "expected the address of one host, not a multicast address"
	case a == broadcast:
		return "expected the address of one host, not the broadcast address"
	case a.Is6() && a.IsLinkLocalUnicast():
		return "the data path can't send to a link-local address"
	}

	return ""
}

// usableServer reports whether the data path accepts the address of a real or sorry server. If not, it records the
// server as left out.
func (b *Builder) usableServer(at syntax.Position, keyword string, v *virtualBuild, a netip.AddrPort) bool {
	reason := InvalidAddress(a.Addr())
	if reason != "" {
		b.leaveOut(at, keyword, v, serverName(a, v.protocol), reason)
	}
	return reason == ""
}

// validatePool warns about problems of a virtual server as a whole, and reports whether it should be loaded.
func (b *Builder) validatePool(v *virtualBuild) bool {
	for _, k := range v.Services {
		a := k.Addr.Addr()
		broadcast := netip.AddrFrom4([4]byte{255, 255, 255, 255})
		notOneHost := a.IsUnspecified() || a.IsMulticast() || a == broadcast
		if k.Mark == 0 && notOneHost {
			b.Warn(v.At, "virtual_server", "%s: expected the address of one host: clients can't reach this service", k)
			break // one warning is enough for a whole range
		}
	}

	if n := len(v.RealServers); n > lvs.MaxServers {
		b.Warn(v.At, "virtual_server",
			"%s has %d real servers, but a service can have only %d: the others wait until there is room", v.title(),
			n, lvs.MaxServers)
	}

	if len(v.RealServers) == 0 && v.Sorry == nil && len(v.patterns) == 0 {
		b.leaveOut(v.At, "virtual_server", v, "", "none of its real servers can be used")
		return false
	}

	return true
}

// thresholds clears, with a warning, an lthreshold above the uthreshold, for which the data path would reject the
// server. An lthreshold without a uthreshold only gets a note.
func (b *Builder) thresholds(r *realBuild) {
	switch {
	case r.lower <= r.upper:
		return
	case r.upper > 0:
		b.Warn(r.At, "lthreshold", "%d is more than uthreshold %d: it is ignored", r.lower, r.upper)
		r.Destination.Lower = 0
	default: // it stays in the model, as in keepalived's; package pool leaves it out
		b.Findings = append(b.Findings, syntax.Finding{
			At:       r.At,
			Severity: syntax.Note,
			Keyword:  "lthreshold",
			Reason:   "it has no effect without uthreshold",
		})
	}
}

func (b *Builder) ignoreCheck(at syntax.Position, keyword string) {
	b.Ignore(at, keyword, `is ignored: "drover config check" says why`)
}

// vitalKeywords are the blocks that failover, VIPs or servers depend on.
var vitalKeywords = []string{"vrrp_instance", "virtual_ipaddress", "virtual_server", "real_server"}

// ignoreUnknown records an unknown keyword as left out if it is a vital block or a track block,
// misspelt or in the wrong place. So it does with an undefined variable, which may stand for allow lines.
func (b *Builder) ignoreUnknown(s *syntax.Statement, where, suggestion string) {
	if strings.HasPrefix(s.Keyword(), "$") {
		name, _, _ := strings.Cut(s.Keyword(), "=") // A wrong definition may hold a password.
		b.Ignore(s.At, name, "is an undefined variable%s", where)
		return
	}

	meant := cmp.Or(suggestion, s.Keyword())
	if slices.Contains(vitalKeywords, meant) || vrrpconf.IsTrackKeyword(meant) || vrrpconf.IsTrackKeyword(s.Keyword()) {
		b.Ignore(s.At, s.Keyword(), "is an unknown keyword%s", where)
	}
}

// ignoreFailedIncludes records each include that could not be read as left out. The director starts without the file,
// as keepalived does, but it may have held servers or allow lines.
func (b *Builder) ignoreFailedIncludes(findings []syntax.Finding) {
	for _, f := range findings {
		failed := f.Missing || f.Severity == syntax.Error
		if failed && strings.HasPrefix(f.Keyword, "include") {
			b.Ignore(f.At, f.Keyword, "is ignored: %s", f.Reason)
		}
	}
}
