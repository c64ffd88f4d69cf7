package config

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/english"
)

// maxAllowed is the limit for the networks of one virtual server.
const maxAllowed = 4096

var allowRows = keyword.Table[Builder]{
	parse.Row("allow",
		"Drover's own: only clients in these networks reach the virtual server. The "+
			"keyword may be repeated. The VIP's vrrp_instance needs no_accept",
		showErrors((*Builder).readAllow)),
}

// findLostAllow restricts a virtual server whose allow is misspelt, follows another keyword on its
// line, or has slipped into an inner block. Such words are otherwise ignored, and the service would
// be open to all.
func (b *Builder) findLostAllow(block []syntax.Statement, inner bool) {
	for i := range block {
		s := &block[i]
		words := slices.Concat(strings.SplitN(s.Words[0], "=", 2), s.Words[1:])

		// A network must follow the word. In an inner block, all but the first word may be a script's arguments.
		candidates := words[:len(words)-1]
		if inner && len(candidates) > 1 {
			candidates = candidates[:1]
		}

		for n, word := range candidates {
			wellPlaced := n == 0 && s.Keyword() == "allow" && !inner
			if wellPlaced || !resemblesAllow(strings.ToLower(word)) {
				continue
			}
			if _, err := syntax.ParseNetwork(words[n+1]); err != nil {
				continue
			}

			b.virtual.Restricted = true
			b.inStatus = append(b.inStatus, s)
			b.Errorf(s, "these clients are refused: expected allow at the start of a line of the virtual server")
		}

		b.findLostAllow(s.Block, true)
	}
}

func resemblesAllow(word string) bool {
	return strings.HasPrefix(word, "allow") || len(word) <= len("allowed") && english.TypoDistance(word, "allow") <= 2
}

func (b *Builder) readAllow(s *syntax.Statement) {
	v := b.virtual
	v.Restricted = true // also if the line is wrong

	networks, err := s.Networks()
	if err != nil {
		b.Errorf(s, "%v", err)
	}

	for _, p := range networks {
		if !slices.Contains(v.Allow, p) && b.HasRoom(s, len(v.Allow), maxAllowed, "networks") {
			v.Allow = append(v.Allow, p)
		}
	}
}

// AllowedAt returns the networks of Allow that have the family of a VIP.
func (v *VirtualServer) AllowedAt(vip netip.Addr) []netip.Prefix {
	return slices.DeleteFunc(slices.Clone(v.Allow), func(p netip.Prefix) bool { return p.Addr().Is4() != vip.Is4() })
}

// finishAllow leaves out each virtual server whose allow lines could not be enforced. On ip_vs, the
// rules of no_accept do that.
func (b *Builder) finishAllow() {
	b.Config.VirtualServers = slices.DeleteFunc(b.Config.VirtualServers, func(v VirtualServer) bool {
		for _, k := range v.Services {
			if v.Restricted && !b.canRestrict(k) {
				b.ErrorAt(v.At, "allow",
					"%s is not loaded: it needs a port, and a VIP of a vrrp_instance with no_accept", v.Name)
				b.LeftOut = append(b.LeftOut, parse.LeftOut{
					Finding: syntax.Finding{
						At:       v.At,
						Severity: syntax.Error,
						Keyword:  "allow",
						Reason:   "its allow lines need a port and no_accept",
					},
					VirtualServer: v.Name,
				})

				return true
			}

			if len(v.Allow) > 0 && len(v.AllowedAt(k.Addr.Addr())) == 0 {
				b.Add(syntax.Finding{
					At:       v.At,
					Severity: syntax.Warning,
					Keyword:  "allow",
					Advice:   true,
					Reason:   k.Addr.String() + " serves nobody: no network has its family",
				})
			}
		}

		return false
	})
}

// canRestrict reports whether allow lines can be enforced for a service.
func (b *Builder) canRestrict(k lvs.ServiceKey) bool {
	return k.Addr.Port() != 0 && b.Config.VRRP.Filters(k.Addr.Addr())
}
