package proxyconf

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// A block is a site's block, or a block with a condition, that is being read.
type block struct {
	model.Rule
	file   *file
	site   *site // nil in a block with a condition
	blocks []*block
	isRule bool              // it has more than blocks in it, or nothing at all
	answer *syntax.Statement // the line that says who answers
}

// appendRules flattens the block. The blocks in it come first, and take its conditions and actions. They need not take
// its guards, because it matches whenever they do.
func (b *block) appendRules(rules []model.Rule, parent model.Rule) []model.Rule {
	r := b.Rule
	r.When = slices.Concat(parent.When, r.When)
	r.Actions = route.Merge(parent.Actions, b.Actions)
	r.Actions.Cache = cmp.Or(b.Actions.Cache, parent.Actions.Cache) // "cache off" must still override the site

	for _, inner := range b.blocks {
		rules = inner.appendRules(rules, r)
	}

	if b.isRule {
		rules = append(rules, r)
	}

	return rules
}

var conditions = []struct {
	keyword      model.Property
	values, help string
}{
	{model.Path, "PATTERN...", "Matches the decoded path, without dot segments, repeated slashes and query"},
	{model.Host, "PATTERN...", "Matches the host name, without its port"},
	{model.Method, "METHOD...", "Matches the method"},
	{model.Header, "NAME [PATTERN...]", "Matches any value of a request header. Without a pattern, the header must be present"},
	{model.Cookie, "NAME [PATTERN...]", "The same for a cookie. `NAME=PATTERN` works too"},
	{model.Query, "[PATTERN...]", "Matches the query string as it came. Without a pattern, there must be one"},
	{model.Source, "NETWORK...", "Matches the client's address"},
	{model.Scheme, "http|https", "Matches the scheme"},
	{model.Path + "_regex", "REGEX...", "Matches the path as `path` reads it"},
	{model.Value, "TEMPLATE [PATTERN...]", "Matches the text of a template. Without a pattern, it must not be empty"},
	{model.Value + "_regex", "TEMPLATE REGEX...", "The same with regular expressions"},
	{model.Label, "PATTERN...", "Matches the label of a [rerouted](#reroutes) request. These blocks are tried before the others"},
}

func conditionRows() (table keyword.Table[block]) {
	for _, c := range conditions {
		table = append(table, keyword.Row[block]{
			Name:    string(c.keyword),
			Values:  c.values + " { ... }",
			Help:    c.help,
			Repeats: true,
			Read:    readRule,
		})
	}

	return table
}

func isCondition(s syntax.Statement) bool {
	for _, c := range conditions {
		if string(c.keyword) == s.Keyword() {
			return s.HasBlock
		}
	}
	return false
}

func readRule(parent *block, l *line) error {
	s := l.Statement()
	if !utf8.ValidString(s.Text) { // browsers send UTF-8, so the block's guards would never apply
		return errors.New(`the line is not UTF-8: save the file as UTF-8, or write other bytes as "\xHH"`)
	}

	c, err := parseCondition(s.Keyword(), s.Values())
	if err != nil {
		return err
	}

	if !s.HasBlock {
		return errNoBlock
	}

	b := &block{Rule: model.Rule{At: s.At, When: []model.Condition{c}}, file: parent.file}
	b.isRule = len(s.Block) == 0 ||
		slices.ContainsFunc(s.Block, func(inner syntax.Statement) bool { return !isCondition(inner) })
	parent.blocks = append(parent.blocks, b)
	keyword.ReadBlock(l, ruleTable, b)
	warnOfCondition(l, c)

	return nil
}

// modifiers are the words that may stand before a condition's values. The last ends them.
var modifiers = []string{"not", "ignore_case", "--"}

// readModifiers applies the modifiers to c, and returns the other words. They may follow the name
// of a header or cookie. A later one is an error, because as a pattern it would turn a guard around
// unnoticed.
func readModifiers(c *model.Condition, words []string) (rest []string, err error) {
	for i, word := range words {
		isField := c.On == model.Header || c.On == model.Cookie
		afterName := len(rest) == 1 && (c.On == model.Value || isField && !strings.Contains(rest[0], "="))
		switch {
		case !slices.Contains(modifiers, word):
			rest = append(rest, word)
		case word == "--":
			return append(rest, words[i+1:]...), nil
		case len(rest) > 0 && !afterName:
			return nil, fmt.Errorf("%q: write it before the values, or after -- if it is a value", word)
		default:
			c.Not = c.Not != (word == "not")
			c.IgnoreCase = c.IgnoreCase || word == "ignore_case"
		}
	}

	return rest, nil
}

func parseCondition(keyword string, words []string) (c model.Condition, err error) {
	keyword, c.Regex = strings.CutSuffix(keyword, "_regex")
	on := model.Property(keyword)
	c.On = on

	if words, err = readModifiers(&c, words); err != nil {
		return c, err
	}

	if len(words) == 0 && on != model.Query {
		return c, errors.New(`expected what to match; ! begins a comment, so write "not" for the opposite`)
	}

	switch on {
	case model.Source:
		c.Networks, err = networks(words)
		return c, err

	case model.Host:
		c.Patterns, err = hostPatterns(words)
		return c, err

	case model.Value:
		c.Name = words[0]
		words = words[1:]
		if _, err := template(c.Name); err != nil {
			return c, err
		} else if !strings.Contains(c.Name, "{") || c.Regex && len(words) == 0 {
			return c, errors.New(`expected a template with a variable, such as "{query.page}", and then what to match`)
		}

	case model.Header, model.Cookie:
		c.Name = words[0]
		words = words[1:]
		if name, value, ok := strings.Cut(c.Name, "="); ok {
			c.Name = name
			words = append([]string{value}, words...)
		}

		if err := token(c.Name, strings.TrimPrefix(string(on), "when_")); err != nil {
			return c, err
		}
	}

	for _, word := range words {
		if c.Regex {
			if _, err := route.CompileRegex(word, false); err != nil {
				return c, err
			}
		} else if err := checkPattern(on, word); err != nil {
			return c, fmt.Errorf("%q: %w", word, err)
		}

		c.Patterns = append(c.Patterns, word)
	}

	return c, nil
}

// checkPattern refuses a pattern that no request can match, because its block's guards would never apply.
func checkPattern(on model.Property, word string) error {
	if _, err := glob.Parse(word); err != nil {
		return err
	}

	hasDotSegment := strings.Contains(word+"/", "/../") || strings.Contains(word+"/", "/./")
	switch {
	case on == model.Path && (word == "" || !strings.ContainsRune("/*", rune(word[0]))):
		return errors.New("expected a pattern that begins with / or *, such as /images/* or *.css")
	case on == model.Path && (strings.Contains(word, "//") || hasDotSegment):
		return errors.New("paths are matched without //, /./ and /../: remove them")
	case on == model.Scheme && word != "http" && word != "https":
		return errors.New("expected http or https")
	case on == model.Method && token(word, "") != nil:
		return errors.New("expected a method, such as GET; put blanks between several")
	}

	return nil
}
