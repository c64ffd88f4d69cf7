package proxyconf

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// warnOfCondition warns of a condition that can hardly be meant.
func warnOfCondition(l *line, c model.Condition) {
	_, reasons := route.Doubts(c)
	for _, reason := range reasons {
		l.Warn("%s", reason)
	}

	switch name := strings.ToLower(c.Name); {
	case c.Regex && c.On == model.Path && slices.ContainsFunc(c.Patterns, queryInRegex.MatchString):
		l.Warn("a path has no query: match it with a query block")
	case len(reasons) > 0, c.Regex:
	case c.On == model.Path:
		warnOfPaths(l, c.Patterns)
	case c.On == model.Host:
		warnOfHosts(l, l.Statement().Values())
	case c.On == model.Source:
		warnOfHostBits(l)
	case c.On != model.Header:
	case name == "transfer-encoding":
		l.Warn("%q: conditions never see this header: use max_body to limit bodies", c.Name)
	case strings.HasPrefix(name, "http_"), strings.ContainsAny(name, "$*|"), name == "user_agent":
		l.Warn("%q: write the header's name as clients send it, such as User-Agent", c.Name)
	}
}

// warnOfHosts warns of names that no client can send.
func warnOfHosts(l *line, names []string) {
	for _, name := range names {
		if strings.Contains(name, "..") || !route.ValidIDN(name) {
			l.Warn("%q: no client sends such a name: check its dots, and keep wildcards and symbols out of labels that are not ASCII", name)
		}
	}
}

// warnOfBypasses warns of unguarded paths to what a block guards.
func (f *file) warnOfBypasses(table *route.Table) {
	for _, b := range table.Bypasses() {
		through := "the site"
		if b.Through != nil {
			through = "the block at " + route.Place(b.Through.At, b.Guard.At)
		}
		f.warnf(b.Guard.At, "path", `%s serves the same as %s: guard that too, or give it "allow all"`,
			through, b.Pattern)
	}
}

// deniesOnlyIPv4 reports whether guards that look like "deny all" admit all of IPv6.
func deniesOnlyIPv4(g *model.Guards) bool {
	return len(g.Allow) == 0 && slices.Equal(g.Deny, everyone[:1])
}

// warnOfPaths warns of patterns that are written for another kind of matching, where the meaning is
// too unsure to guard.
func warnOfPaths(l *line, patterns []string) {
	for _, p := range patterns {
		switch {
		case escapedSign.MatchString(p): // it is meant
		case escapedByte.MatchString(p):
			l.Warn("%q: paths are matched after decoding: write the character itself", p)
		case strings.Contains(p, "?") && strings.Contains(p, "="):
			l.Warn("%q: a path has no query: match it with a query block", p)
		case strings.HasSuffix(p, "$"), strings.HasSuffix(p, "/.*") && p != "/.*" && p != "*/.*", strings.ContainsRune(p, '|'), strings.Contains(p, "(.*"):
			l.Warn("%q: it is a shell pattern, not a regular expression: * matches any text", p)
		case strings.HasSuffix(p, ",") || strings.HasSuffix(p, ";"):
			l.Warn("%q: its last character is part of the pattern: put only blanks between patterns", p)
		}
	}
}

var (
	escapedByte  = lazy.Compile(`%[[:xdigit:]]{2}`)
	queryInRegex = lazy.Compile(`\\\?.*\w=`)
	escapedSign  = lazy.Compile(`\\[%|$,;(]`)
)
