package proxyconf

import (
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

func (f *file) checkPoolUses() {
	names := slices.Sorted(maps.Keys(f.pools))
	unknown := 0
	for _, use := range f.poolUses {
		if _, ok := f.pools[use.name]; ok {
			continue
		}

		f.errorf(use.at, "pool", "%q: no such pool is defined", use.name)
		unknown++
		if unknown <= 20 { // a suggestion costs a pass over all names
			f.findings[len(f.findings)-1].Suggestion = syntax.Nearest(use.name, names)
		}
	}
}

// checkWhole checks the blocks against each other, once each of them is valid.
func (f *file) checkWhole() {
	f.checkListeners()

	table, err := route.Compile(f.Config)
	if err != nil {
		if e, ok := errors.AsType[*route.Error](err); ok {
			f.errorf(e.At, "site", "%v", e.Err)
		}
		return
	}

	f.warnOfBypasses(table)
	f.checkScripts(table)

	cookies := map[string]string{}
	for i := range f.Pools {
		cookies[f.Pools[i].Name] = f.Pools[i].Cookie
	}

	for i := range f.Sites {
		s := &f.Sites[i]
		f.warnOfGuards(s.At, "site", &s.Guards)

		for j := range s.Rules {
			f.warnOfGuards(s.Rules[j].At, keywordOf(&s.Rules[j]), &s.Rules[j].Guards)
		}

		f.warnOfUnreachable(s)
		f.warnOfSharedCookies(s, cookies)

		if s.Canonical == "" &&
			!s.TCP &&
			!s.Default.Answers() &&
			!slices.ContainsFunc(s.Rules, func(r model.Rule) bool { return r.Actions.Answers() }) {
			f.warnf(s.At, "site", "all its requests get 404: add pool, redirect, status or files")
		}
	}
}

// warnOfSharedCookies warns of two pools of a site with the same cookie. cookies has each pool's.
func (f *file) warnOfSharedCookies(s *model.Site, cookies map[string]string) {
	owners := map[string]string{cookies[s.Default.Pool]: s.Default.Pool}
	for i := range s.Rules {
		pool := s.Rules[i].Actions.Pool
		cookie := cookies[pool]
		if owner, ok := owners[cookie]; ok && cookie != "" && owner != pool {
			f.warnf(s.At, "site", "the pools %s and %s overwrite each other's persistence_cookie %s: give each its own name",
				owner, pool, cookie)
			return
		}

		owners[cookie] = pool
	}
}

// keywordOf returns the keyword of a rule's own block.
func keywordOf(r *model.Rule) string { return r.When[len(r.When)-1].Keyword() }

func (f *file) warnOfGuards(at syntax.Position, word string, g *model.Guards) {
	if deniesOnlyIPv4(g) {
		f.warnf(at, word, `deny 0.0.0.0/0 admits all IPv6 clients: write "deny all", or "allow ::/0" if you mean that`)
	}

	denied := func(allowed netip.Prefix) bool {
		return slices.ContainsFunc(g.Deny, func(n netip.Prefix) bool {
			return n.Bits() <= allowed.Bits() && n.Contains(allowed.Addr())
		})
	}
	if len(g.Allow) > 0 && !slices.ContainsFunc(g.Allow, func(n netip.Prefix) bool { return !denied(n) }) {
		f.warnf(at, word, "deny refuses all that allow admits: remove it, since allow refuses the others")
	}
}
