package convert

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// Everyone is all addresses.
var Everyone = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

// Network parses an address or a network.
func Network(text string) (netip.Prefix, bool) {
	if addr, err := netip.ParseAddr(text); err == nil && addr.Zone() == "" {
		return netip.PrefixFrom(addr, addr.BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network.Masked(), err == nil
}

// Path returns a condition on the path. It leaves out the globs that no path matches, and returns
// false if none is left.
func Path(ignoreCase bool, globs ...string) (model.Condition, bool) {
	c := model.Condition{On: model.Path, IgnoreCase: ignoreCase}
	for _, g := range globs {
		if strings.HasPrefix(g, "?") {
			g = "/" + g[1:]
		}
		if g != "" && strings.Contains("/*[", g[:1]) {
			c.Patterns = append(c.Patterns, g)
		}
	}

	return c, len(c.Patterns) > 0
}

// InOtherCase reports whether a condition spells a method, host or scheme in another case than
// requests have. Drover would match it all the same, and a program that minds the case would not.
func InOtherCase(c model.Condition) bool {
	text := strings.Join(c.Patterns, "")
	switch c.On {
	case model.Method:
		return text != strings.ToUpper(text)
	case model.Host, model.Scheme:
		return text != strings.ToLower(text)
	}

	return false
}

// Not returns the opposite of a condition.
func Not(c model.Condition) model.Condition {
	c.Not = !c.Not
	return c
}

// And returns the conditions of both lists, without any condition that another implies. It returns
// false if it can prove that no request meets them all. The last regular expression stays the last,
// because it supplies the capture groups.
func And(a []model.Condition, b ...model.Condition) ([]model.Condition, bool) {
	all := slices.Clone(a)
	for _, c := range b {
		switch {
		case always(Not(c)) || slices.ContainsFunc(all, func(have model.Condition) bool { return implies(have, Not(c)) }):
			return nil, false
		case hasGroups(c) || !always(c) && !slices.ContainsFunc(all, func(have model.Condition) bool { return implies(have, c) }):
			all = append(slices.DeleteFunc(all, func(have model.Condition) bool { return implies(c, have) }), c)
		}
	}

	return all, true
}

func hasGroups(c model.Condition) bool { return c.Regex && !c.Not }

// Implies reports whether it can prove that each request that meets a also meets b.
func Implies(a, b []model.Condition) bool {
	return !slices.ContainsFunc(b, func(c model.Condition) bool { return !impliedBy(a, c) })
}

func impliedBy(list []model.Condition, c model.Condition) bool {
	return always(c) || slices.ContainsFunc(list, func(have model.Condition) bool { return implies(have, c) })
}

func always(c model.Condition) bool {
	if c.On != model.Path || c.Not || c.Regex {
		return false
	}
	return slices.Contains(c.Patterns, "/*") || slices.Contains(c.Patterns, "*")
}

func implies(a, b model.Condition) bool {
	sameName := a.Name == b.Name || a.On == model.Header && strings.EqualFold(a.Name, b.Name)
	mayRepeat := a.On == model.Cookie || a.On == model.Header && a.Name != "Host"
	switch {
	case a.On != b.On || !sameName:
		return false
	case a.Not && b.Not:
		return implies(Not(b), Not(a))
	case a.Not:
		return false
	case a.On == model.Source:
		return !b.Not && slices.Equal(a.Networks, b.Networks)
	case len(a.Patterns) == 0 || len(b.Patterns) == 0: // a pattern may match an empty text, but no absent header or cookie
		provesPresence := len(a.Patterns) == 0 || a.On == model.Header || a.On == model.Cookie
		return !b.Not && len(b.Patterns) == 0 && provesPresence
	case a.Regex || b.Regex:
		return a.Regex == b.Regex && !b.Not && b.IgnoreCase == a.IgnoreCase &&
			!slices.ContainsFunc(a.Patterns, func(p string) bool { return !slices.Contains(b.Patterns, p) })
	case b.Not && mayRepeat:
		return false // there may be several values
	}

	for _, p := range a.Patterns {
		if b.Not && slices.ContainsFunc(b.Patterns, func(q string) bool { return !disjoint(p, q) }) {
			return false
		}

		looserCase := a.IgnoreCase && !b.IgnoreCase
		coversPattern := func(q string) bool { return within(p, q) }
		if !b.Not && (looserCase || !slices.ContainsFunc(b.Patterns, coversPattern)) {
			return false
		}
	}

	return true
}

const special = `*?[]\`

// head returns the literal text that a glob begins with, and tail the text that it ends with.
func head(glob string) string {
	if i := strings.IndexAny(glob, special); i >= 0 {
		return glob[:i]
	}
	return glob
}

func tail(glob string) string { return glob[strings.LastIndexAny(glob, special)+1:] }

func within(p, q string) bool {
	return p == q || q == head(q)+"*" && strings.HasPrefix(head(p), head(q))
}

// disjoint reports whether it can prove that no text matches both globs, in any case.
func disjoint(p, q string) bool {
	p, q = strings.ToLower(p), strings.ToLower(q)
	if head(q) == q {
		p, q = q, p
	}
	if head(p) == p && head(q) == q {
		return p != q
	}
	if head(p) == p {
		return !strings.HasPrefix(p, head(q)) || !strings.HasSuffix(p, tail(q))
	}

	headsDiffer := !strings.HasPrefix(head(p), head(q)) && !strings.HasPrefix(head(q), head(p))
	tailsDiffer := !strings.HasSuffix(tail(p), tail(q)) && !strings.HasSuffix(tail(q), tail(p))
	return headsDiffer || tailsDiffer
}

// MatchesPath reports whether all conditions are on the path, and hold for this one.
func MatchesPath(when []model.Condition, path string) bool {
	return !slices.ContainsFunc(when, func(c model.Condition) bool {
		return c.On != model.Path || matches(c, path) == c.Not
	})
}

func matches(c model.Condition, text string) bool {
	return slices.ContainsFunc(c.Patterns, func(pattern string) bool {
		if !c.Regex {
			if !c.IgnoreCase && !strings.HasPrefix(text, head(pattern)) { // spares compiling most expressions
				return false
			}
			pattern = "^" + Regexp(pattern) + "$"
		}

		re, err := route.CompileRegex(pattern, c.IgnoreCase)
		return err == nil && re.MatchString(text)
	})
}
