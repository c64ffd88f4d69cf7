package route

import (
	"fmt"
	"net/netip"
	"net/textproto"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// properties has the templates whose text a condition of its own would test.
var properties = map[string]model.Property{"{method}": model.Method, "{clean_path}": model.Path, "{query}": model.Query}

// respellAny is respell for all kinds of conditions. It may set c.IgnoreCase. last says that no word follows.
func respellAny(c *model.Condition, word string, last bool) (patterns []string, reason string) {
	if c.Regex {
		return respellRegex(c, word, last)
	}
	if c.On != model.Value {
		return respell(c, word)
	}

	if rest, ok := strings.CutPrefix(word, "~*"); ok && hasText(rest) && !slices.ContainsFunc(globsOf(rest), unusable) {
		c.IgnoreCase = true
		return globsOf(rest), notRegexp
	}

	_, notNetwork := netip.ParsePrefix(word)
	switch {
	case inWrongCase(c, word):
		c.IgnoreCase = true
		return []string{word}, wrongCase
	case c.Name == "{client_ip}" && notNetwork == nil:
		return []string{word}, "it counts as a text: match a network with source, or in a map with network"
	case beginsWithPath(c) && relativePath.MatchString("^"+word):
		return []string{"/" + word}, "a path begins with a slash: write /" + redact.URL(word)
	case looseTilde.MatchString(word):
		return []string{word}, notRegexp
	}

	return respell(&model.Condition{On: properties[c.Name]}, word)
}

const wrongCase = `methods come in capitals, and host names in lower case: write it so, or add "ignore_case"`

// inWrongCase reports whether a word names a method or a host in a case that no request has.
func inWrongCase(c *model.Condition, word string) bool {
	if c.IgnoreCase || strings.HasPrefix(word, `\`) || strings.ContainsAny(word, "?[") {
		return false
	}

	bare := escaped.ReplaceAllString(word, "")
	inLowerCase := func(method string) bool { return strings.Contains(bare, strings.ToLower(method)) }
	if c.Name == "{method}" {
		return bare == strings.ToLower(bare) && slices.ContainsFunc(methods, inLowerCase)
	}

	return c.Name == "{host}" && bare != strings.ToLower(bare)
}

func beginsWithPath(c *model.Condition) bool {
	return c.On == model.Path || slices.Contains([]string{"{path}", "{clean_path}", "{uri}", "{original_uri}"}, c.Name)
}

// The signs of another syntax in a regular expression. An expression gets a second meaning only if it can hardly be
// meant as it stands: people do look for a tilde or a semicolon.
var (
	tilde        = lazy.Compile(`^~(\*[^*+?|]|\^)`)
	looseTilde   = lazy.Compile(`^~(\\\.|/\w|[A-Za-z(])`)
	delimited    = lazy.Compile(`^/(\^.+)/(i?)$`)
	relativePath = lazy.Compile(`^(\(\?i\))?\^(\((\?:)?)?(\w|\\\.)([^?*]|$)`)
	signAfterEnd = lazy.Compile(`[^\\]\$[,;]$`)
	listComma    = lazy.Compile(`[\w/],$`)
	escapes      = lazy.Compile(`(%(20|[89a-fA-F][[:xdigit:]]))+`)
)

// respellRegex returns the expression that a word stands for, with a reason unless that is the word itself.
func respellRegex(c *model.Condition, word string, last bool) (patterns []string, reason string) {
	if looseTilde.MatchString(word) {
		return []string{word}, `the ~ is part of the expression: remove it, or write \~ if you mean it`
	}
	if inWrongCase(c, word) {
		c.IgnoreCase = true
		return []string{word}, wrongCase
	}

	var reasons []string
	fold := false

	if tilde.MatchString(word) {
		word, fold = strings.CutPrefix(word[1:], "*")
		reasons = append(reasons, "the ~ is part of the expression")
	} else if m := delimited.FindStringSubmatch(word); m != nil {
		word = m[1]
		fold = m[2] != ""
		reasons = append(reasons, "the outer slashes are part of the expression")
	}

	if signAfterEnd.MatchString(word) || !last && listComma.MatchString(word) {
		word = word[:len(word)-1]
		reasons = append(reasons, "its last character is part of the expression")
	}

	if beginsWithPath(c) && relativePath.MatchString(word) && !strings.HasPrefix(word, "^http") {
		word = strings.Replace(word, "^", "^/", 1)
		reasons = append(reasons, "a path begins with a slash")
	}

	if decoded := c.On == model.Path || c.Name == "{clean_path}"; decoded && escapes.MatchString(word) {
		word = escapes.ReplaceAllStringFunc(word, decode)
		reasons = append(reasons, "paths are matched after decoding")
	}

	reason = strings.Join(reasons, ", and ")
	if reason != "" && !maySeeSecret(*c) {
		reason += `: write "` + redact.URL(word) + `"`
	}
	if fold {
		c.IgnoreCase = true
		reason += ", and add ignore_case"
	}

	return []string{word}, reason
}

// QuoteCondition returns a condition that matches the same, and in which Doubts finds no second meaning for a
// template's pattern or an expression.
func QuoteCondition(c model.Condition) model.Condition {
	if !c.Regex && c.On != model.Value {
		return c
	}
	if _, reasons := Doubts(c); reasons == nil {
		return c
	}

	c.Patterns = slices.Clone(c.Patterns)
	for i, p := range c.Patterns {
		if c.Regex {
			c.Patterns[i] = "(?:" + escapes.ReplaceAllStringFunc(p, strings.NewReplacer("%", `\x25`).Replace) + ")"
		} else if p != "" && !isGlob(p[:1]) {
			c.Patterns[i] = `\` + p
		}
	}

	return c
}

// cgiHeader matches a variable for a header that is named as in nginx or CGI. Other names of request headers may
// really have underscores.
var cgiHeader = lazy.Compile(`(?i:\{header\.(http_\w+|user_agent|x_forwarded_\w+|x_real_ip|(content|accept)_\w+))|` +
	`\{(response|auth)\.[a-z\d]+_\w+`)

// RespellVariables returns a template with its variables as they are likely meant, and a reason for each change.
func RespellVariables(template string) (meant string, reasons []string) {
	if strings.Contains(template, "${") {
		template = strings.ReplaceAll(template, "${", "{")
		reasons = append(reasons, "the $ before a brace stays as it is: remove it")
	}

	meant = cgiHeader.ReplaceAllStringFunc(template, func(typed string) string {
		kind, name, _ := strings.Cut(strings.ToLower(typed), ".")
		name = strings.ReplaceAll(strings.TrimPrefix(name, "http_"), "_", "-")
		right := kind + "." + textproto.CanonicalMIMEHeaderKey(name)

		reasons = append(reasons, fmt.Sprintf("%s}: the header has another name: write %s}", typed, right))
		return right
	})

	return meant, reasons
}
