package haproxy

import (
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const expectProxy = "expect-proxy layer4"

func isSource(c model.Condition) bool { return c.On == model.Source }

// networks returns the clients for which a choice holds, or nil if it tests more than their address.
func (c choice) networks() (all []netip.Prefix) {
	if c.always() {
		return convert.Everyone
	}

	for _, term := range c {
		if len(term) != 1 || !isSource(term[0]) || term[0].Not {
			return nil
		}
		all = append(all, term[0].Networks...)
	}

	return all
}

// expectedProxies returns the peers from which the frontend's rules expect a PROXY protocol header.
func (s scope) expectedProxies() (all []netip.Prefix) {
	for _, l := range s.rules[connecting] {
		if action, _ := l.cutCondition(); strings.Join(action, " ") == "tcp-request connection "+expectProxy {
			when, err := s.condition(l)
			all = append(all, when.networks()...)
			if err != nil || when.networks() == nil {
				return nil
			}
		}
	}

	return all
}

// testsPeer reports whether the step tests the address of a peer that sends a PROXY protocol header. Drover's rules
// know only the address in that header.
func (s scope) testsPeer(st step) bool {
	return st.is("tcp-request+connection") && st.word(2) != "expect-proxy" &&
		slices.ContainsFunc(s.site.Listen, func(l model.Listener) bool { return l.AcceptProxy != nil }) &&
		st.when.has(func(c model.Condition) bool { return isSource(c) || c.On == rate })
}

// A trust is a rule that takes the client's address from X-Forwarded-For.
type trust struct {
	*line
	site  syntax.Position
	peers []netip.Prefix
}

var forwardedFor = lazy.Compile(`^(req\.)?hdr(_ip)?\((?i:x-forwarded-for)(,-1)?\)$`)

func (s scope) setSource(st *step, args []string) error {
	if !forwardedFor.MatchString(strings.Join(args, " ")) || st.when.networks() == nil {
		return errors.New("the proxy takes a client's address only from X-Forwarded-For, of peers in some networks")
	}
	s.trusts = append(s.trusts, trust{st.line, s.site.At, st.when.networks()})
	return errDone
}

// trustProxies turns set-src into trusted_proxies. That counts for all sites and rules, so it must not open a guard.
func (im *importer) trustProxies() {
	guards := func(g model.Guards) bool {
		return g.Limit != nil || g.Deny != nil && !slices.Equal(g.Deny, convert.Everyone)
	}
	matters := slices.ContainsFunc(im.Config.Sites, func(s model.Site) bool {
		return !s.TCP && (guards(s.Guards) || slices.ContainsFunc(s.Rules, func(r model.Rule) bool {
			return guards(r.Guards) ||
				slices.ContainsFunc(r.When, func(c model.Condition) bool { return isSource(c) || c.On == model.Scheme })
		}))
	})

	for _, t := range im.trusts {
		if !matters {
			t.Note("trusted_proxies applies to all sites and all X-Forwarded headers, and skips every trusted address")
			im.Config.TrustedProxies = slices.Compact(slices.Concat(im.Config.TrustedProxies, t.peers))
			continue
		}

		t.Close("rules test the client's address or scheme, and trusted_proxies would change that for all of them")
		for i := range im.Config.Sites {
			if s := &im.Config.Sites[i]; s.At == t.site {
				s.Guards.Deny = convert.Everyone
			}
		}
	}
}
