package route

import (
	"fmt"
	"net/textproto"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// properties has the templates whose text a condition of its own would test.
var properties = map[string]model.Property{"{method}": model.Method, "{clean_path}": model.Path, "{query}": model.Query}

// respellAny is respell for all kinds of conditions. It may set c.IgnoreCase.
func respellAny(c *model.Condition, word string) (patterns []string, reason string) {
	if c.Regex {
		return respellRegex(c, word)
	}
	if c.On != model.Value {
		return respell(c, word)
	}

	if m := tilde.FindStringSubmatch(word); m != nil && !slices.ContainsFunc(globsOf(m[2]), unusable) {
		c.IgnoreCase = c.IgnoreCase || m[1] != ""
		return globsOf(m[2]), notRegexp
	}

	upper := strings.ToUpper(word)
	switch {
	case c.Name == "{method}" && !c.IgnoreCase && word != upper && slices.Contains(methods, upper):
		return []string{upper}, "clients send methods in capitals: write " + upper
	case beginsWithPath(c) && relativePath.MatchString("^"+word):
		return []string{"/" + word}, "a path begins with a slash: write /" + redact.URL(word)
	}

	return respell(&model.Condition{On: properties[c.Name]}, word)
}

func beginsWithPath(c *model.Condition) bool {
	return c.On == model.Path || slices.Contains([]string{"{path}", "{clean_path}", "{uri}", "{original_uri}"}, c.Name)
}

// The signs of another syntax in a regular expression.
var (
	tilde        = lazy.Compile(`^~(\*?)([^*$].*)`) // ~$ matches the names of backups
	relativePath = lazy.Compile(`^\^(\((\?:)?)?(\w|\\\.)([^?*]|$)`)
	separator    = lazy.Compile(`[^\\][,;]$`)
	escapes      = lazy.Compile(`(%(20|[89a-fA-F][[:xdigit:]]))+`)
)

// respellRegex returns the expression that a word stands for, with a reason unless that is the word itself.
func respellRegex(c *model.Condition, word string) (patterns []string, reason string) {
	var reasons []string
	flag := ""

	if m := tilde.FindStringSubmatch(word); m != nil {
		word = m[2]
		reasons = append(reasons, "the ~ is part of the expression")
		if m[1] != "" {
			c.IgnoreCase = true
			flag = " with ignore_case"
		}
	}

	if separator.MatchString(word) && hasText(word) {
		word = word[:len(word)-1]
		reasons = append(reasons, "its last character is part of the expression")
	}

	if beginsWithPath(c) && relativePath.MatchString(word) {
		word = "^/" + word[1:]
		reasons = append(reasons, "a path begins with a slash")
	}

	if decoded := c.On == model.Path || c.Name == "{clean_path}"; decoded && escapes.MatchString(word) {
		word = escapes.ReplaceAllStringFunc(word, decode)
		reasons = append(reasons, "paths are matched after decoding")
	}

	reason = strings.Join(reasons, ", and ")
	if reason != "" && !maySeeSecret(*c) {
		reason += `: write "` + redact.URL(word) + `"` + flag
	}

	return []string{word}, reason
}

// cgiHeader matches a variable for a header that is named as in nginx or CGI. Other names may really have underscores.
var cgiHeader = lazy.Compile(`(?i)\{header\.(http_\w+|user_agent|x_forwarded_\w+|x_real_ip|(content|accept)_\w+)`)

// RespellHeaders returns a template with the names of headers as clients send them, and a reason for each change.
func RespellHeaders(template string) (meant string, reasons []string) {
	meant = cgiHeader.ReplaceAllStringFunc(template, func(typed string) string {
		name := strings.ToLower(typed[len("{header."):])
		name = strings.ReplaceAll(strings.TrimPrefix(name, "http_"), "_", "-")
		right := "{header." + textproto.CanonicalMIMEHeaderKey(name)

		reasons = append(reasons, fmt.Sprintf("%s}: clients send another name: write %s}", typed, right))
		return right
	})

	return meant, reasons
}
