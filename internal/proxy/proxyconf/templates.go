package proxyconf

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A templateCheck looks at the templates of a site that has been read, for what one line alone does not show.
type templateCheck struct {
	*file
	scope   route.Scope
	carried int // groups that a request may bring along from a reroute
}

// checkTemplates checks the statements of a site.
func (f *file) checkTemplates(site *model.Site, statements []syntax.Statement) {
	c := templateCheck{file: f, scope: route.NewScope(site.Maps).In(anyGroups(site))}
	for i := range site.Rules {
		r := &site.Rules[i]
		a := route.Merge(site.Default, r.Actions)
		if a.Reroute != nil || a.TryFiles != nil || a.AccelRedirect != nil || a.ErrorPages != nil || r.Guards.AuthRequest != nil {
			c.carried = max(c.carried, groupsOf(r.When))
		}
	}

	c.block(statements, nil)
}

// anyGroups returns a condition that stands for all whose groups may reach a block without groups of its own.
func anyGroups(site *model.Site) []model.Condition {
	all := model.Condition{Regex: true, Patterns: []string{"()"}}
	for i := range site.Rules {
		for _, c := range site.Rules[i].When {
			isNew := !strings.Contains(all.Name, c.Name) && !strings.Contains(c.Name, "{clean_path}")
			if isNew && route.Groups(c) > 0 {
				all.Name += c.Name
			}
		}
	}

	return []model.Condition{all}
}

func groupsOf(when []model.Condition) (most int) {
	for _, c := range when {
		most = max(most, route.Groups(c))
	}
	return most
}

// block checks the statements of a block with these conditions. It returns how many groups its templates can use:
// inner blocks inherit its actions, and fill in their own groups.
func (c *templateCheck) block(statements []syntax.Statement, when []model.Condition) (groups int) {
	groups = groupsOf(when)
	for _, s := range statements {
		if isCondition(s) {
			inner, _ := parseCondition(s.Keyword(), s.Values()) // it has been read before
			groups = max(groups, c.block(s.Block, append(slices.Clip(when), inner)))
		}
	}

	for i := range statements {
		if s := &statements[i]; !isCondition(*s) {
			c.statement(s, when, max(groups, c.carried))
			c.warnOfLateType(s, statements)
		}
	}

	return groups
}

// groupVariable matches {1} to {9}, and responseVariable a variable that is empty until a response begins.
var (
	groupVariable    = lazy.Compile(`\{([1-9])(:raw)?\}`)
	responseVariable = lazy.Compile(`\{(response|upstream)\.[^}]*\}`)
)

func (c *templateCheck) statement(s *syntax.Statement, when []model.Condition, groups int) {
	name := s.Keyword()
	if name == "regex" {
		groups = max(groups, route.Groups(model.Condition{Regex: true, Patterns: s.Values()[:1]}))
	}

	for _, word := range templatesIn(s) {
		c.noteEscapes(s, model.Template(word), when)
		word = strings.ReplaceAll(word, "{{", "")

		for _, m := range groupVariable.FindAllStringSubmatch(word, -1) {
			if int(m[1][0]-'0') > groups {
				c.warnf(s.At, name, "%s is always empty: it needs a group in parentheses, as in path_regex ^/old/(.*)$", m[0])
			}
		}

		if early := responseVariable.FindString(word); early != "" && (name == "vary" || name == "bypass") {
			c.warnf(s.At, name, "%s is empty before there is a response: only no_store can use it", early)
		}
	}

	for i := range s.Block {
		c.statement(&s.Block[i], when, groups)
	}
}

// warnOfLateType warns of an answer whose type comes from a header line of its block. Only "type" decides on escapes.
func (c *templateCheck) warnOfLateType(s *syntax.Statement, block []syntax.Statement) {
	words := s.Values()
	if s.Keyword() != "status" || len(words) != 3 || words[1] != "template" {
		return
	}

	setsType := func(other syntax.Statement) bool {
		return other.Keyword() == "header" && strings.EqualFold(other.Values()[0], "Content-Type")
	}
	if slices.ContainsFunc(block, setsType) {
		c.warnf(s.At, "status", `its values are not escaped for the type that header sets: add "type MEDIA_TYPE"`)
	}
}

// noteEscapes names a template whose values 0.4.0 did not escape.
func (c *templateCheck) noteEscapes(s *syntax.Statement, text model.Template, when []model.Condition) {
	scope := c.scope.In(when)
	words := s.Values()

	raw := text
	switch name := s.Keyword(); {
	case name == "status":
		if n := len(words); words[n-2] == "type" {
			raw = scope.RawJSON(text, words[n-1])
		}
	case name == "try_files" && words[max(slices.Index(words, string(text))-1, 0)] != "else":
		// The word is a file's name, and no URL.
	case slices.Contains(urlKeywords, name):
		raw = scope.RawURL(text)
	}

	for _, variable := range rawVariable.FindAllString(string(raw), -1) {
		if typed := strings.Replace(variable, ":raw", "", 1); raw != text && strings.Contains(string(text), typed) {
			reason := fmt.Sprintf("%s is escaped, so that it stays one value; %s inserts it as 0.4.0 did", typed, variable)
			c.findings = append(c.findings, syntax.Finding{At: s.At, Severity: syntax.Note, Keyword: s.Keyword(), Reason: reason})
		}
	}
}

var rawVariable = lazy.Compile(`\{[^{}]*:raw\}`)
