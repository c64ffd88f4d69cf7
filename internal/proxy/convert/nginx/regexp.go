package nginx

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A pattern is an expression of PCRE in the terms of RE2. A text matches if it matches text, and not except.
type pattern struct {
	text, except string
	fold         bool
	groups       []string // the names of the capture groups; index 0 is the whole match
}

// fewGlobs is how many globs are still easier to read than their expression.
const fewGlobs = 24

// readPattern translates an expression. It may have one lookahead.
func readPattern(text string, fold bool) (p pattern, err error) {
	p = pattern{text: text, fold: fold}
	if head, ahead, tail, ok := cutGroup(text, "(?!"); ok {
		p.text, p.except, err = withoutLookahead(head, ahead, tail)
	} else if head, ahead, tail, ok := cutGroup(text, "(?="); ok && tail == "" {
		p.text = head + "(?:" + ahead + ")"
	}

	re, bad := regexp.Compile(p.text)
	if _, worse := regexp.Compile(p.except); errors.Join(err, bad, worse) != nil {
		return pattern{}, fmt.Errorf("%q: expected a regular expression that RE2 can say", text)
	}

	if err := convert.CheckAnchors(p.text); err != nil {
		return pattern{}, err
	}

	p.groups = re.SubexpNames()
	return p, nil
}

// cutGroup cuts an expression around the first group that begins with open.
func cutGroup(text, open string) (head, inside, tail string, ok bool) {
	head, rest, found := strings.Cut(text, open)
	for i := range len(rest) {
		if rest[i] != ')' {
			continue
		}
		if _, err := syntax.Parse(rest[:i], syntax.Perl); err == nil {
			return head, rest[:i], rest[i+1:], found
		}
	}

	return "", "", "", false
}

var errLookahead = errors.New("lookahead")

// withoutLookahead translates HEAD(?!AHEAD)TAIL. A second expression can stand for the lookahead
// only if HEAD has one place to end: /\.(?!well-known) also matches /.well-known/.git.
func withoutLookahead(head, ahead, tail string) (text, except string, err error) {
	inner, err := syntax.Parse(ahead, syntax.Perl)
	whole, bad := syntax.Parse(head+"(?P<ahead>)"+tail, syntax.Perl)
	if err != nil || bad != nil {
		return "", "", errLookahead
	}

	empty := strings.Repeat("()", inner.MaxCap()) // keeps the numbers of later groups
	parts := sequence(whole)
	i := slices.IndexFunc(parts, func(re *syntax.Regexp) bool { return re.Name == "ahead" })
	switch {
	case i < 0:
	case i > 0 && parts[0].Op == syntax.OpBeginText && !slices.ContainsFunc(parts[1:i], varies):
		if strings.Contains(head, "(") {
			return head + empty + tail, (&syntax.Regexp{Op: syntax.OpConcat, Sub: parts[:i]}).String() + "(?:" + ahead + ")", nil
		}
		return head + empty + tail, head + "(?:" + ahead + ")", nil
	case inner.Op == syntax.OpLiteral && inner.Flags&syntax.FoldCase == 0 && slices.Contains([]string{"", ".*", ".*$"}, tail):
		return head + notBeginning(inner.Rune), "", nil
	}

	return "", "", errLookahead
}

// sequence returns the parts that an expression matches one after the other.
func sequence(re *syntax.Regexp) (parts []*syntax.Regexp) {
	if re.Op != syntax.OpConcat && (re.Op != syntax.OpCapture || re.Name == "ahead") {
		return []*syntax.Regexp{re}
	}

	for _, sub := range re.Sub {
		parts = append(parts, sequence(sub)...)
	}

	return parts
}

func varies(re *syntax.Regexp) bool {
	return re.Op != syntax.OpLiteral && re.Op != syntax.OpCharClass && re.Op != syntax.OpAnyCharNotNL
}

// notBeginning returns an expression for the rest of a text that does not begin with a word.
func notBeginning(word []rune) string {
	first := regexp.QuoteMeta(string(word[0]))
	if len(word) == 1 {
		return "(?:$|[^" + first + "])"
	}
	return "(?:$|[^" + first + "]|" + first + notBeginning(word[1:]) + ")"
}

// globs returns a few globs that say the same as the pattern, or nil.
func (p pattern) globs() []string {
	if globs, exact := convert.Globs(p.text); exact && len(globs) <= fewGlobs && p.except == "" {
		return globs
	}
	return nil
}

// on returns the conditions under which a text matches. Unless the groups are needed, a path is
// tested by globs if it can be.
func (p pattern) on(subject model.Template, groups bool) []model.Condition {
	c := model.Condition{
		On:         model.Value,
		Name:       string(subject),
		Patterns:   []string{p.text},
		Regex:      true,
		IgnoreCase: p.fold,
	}

	if subject == cleanPath {
		if path, ok := convert.Path(p.fold, p.globs()...); ok && (!groups || len(p.groups) == 1) {
			return []model.Condition{path}
		}
		c.On = model.Path
		c.Name = ""
	}

	if p.except == "" {
		return []model.Condition{c}
	}

	except := convert.Not(c)
	except.Patterns = []string{p.except}
	return []model.Condition{except, c}
}

// cases returns the lines of a map that give a matching text one value, and leave the others to a
// later line or to otherwise.
func (p pattern) cases(value, otherwise model.Template) (cases []model.Case) {
	if p.except != "" {
		cases = []model.Case{{Pattern: p.except, Regex: true, IgnoreCase: p.fold, Value: otherwise}}
	}
	return append(cases, model.Case{Pattern: p.text, Regex: true, IgnoreCase: p.fold, Value: value})
}

// usedIn reports whether a directive, or one inside it, names a group of the pattern.
func (p pattern) usedIn(d *directive) (used bool) {
	d.walk(func(d *directive) {
		for _, text := range variable.FindAllString(strings.Join(d.args, " "), -1) {
			name := variableName(text)
			used = used ||
				isGroup(name) ||
				slices.ContainsFunc(p.groups, func(own string) bool { return strings.EqualFold(own, name) })
		}
	})

	return used
}

func isGroup(name string) bool { return len(name) == 1 && '1' <= name[0] && name[0] <= '9' }
