package route

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/english"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// Doubts returns the reasons to think that a condition is written in another program's syntax, and what it then means.
// A block's guards apply under both meanings, so the mistake opens nothing.
func Doubts(c model.Condition) (meant model.Condition, reasons []string) {
	if c.On == model.Label {
		return c, nil
	}

	meant = c
	words := c.Patterns
	if strings.EqualFold(c.Name, "not") && len(words) > 0 {
		meant.Name, words = words[0], slices.Concat([]string{c.Name}, words[1:])
	}

	meant.Patterns = nil
	meant.Networks, reasons = withNetmasks(c.Networks)
	if c.On == model.Value {
		meant.Name, reasons = RespellVariables(c.Name)
	}

	for i, word := range words {
		patterns, reason := respellAny(&meant, word, i == len(words)-1)
		switch lower := strings.ToLower(word); {
		case lower == "not" && (word != lower || c.On == model.Host): // hosts come in lower case
			patterns = nil
			reason = `it counts as a value: write "not" in lower case`
			meant.Not = !meant.Not
		case c.Regex && word == "[NC]" && i > 0:
			patterns = nil
			reason = `it counts as a value: write "ignore_case" before the values`
			meant.IgnoreCase = true
		case i == len(words)-1:
		case english.TypoDistance(lower, "ignore_case") <= 1 && word != "ignore_case", word == "-i", lower == "nocase":
			patterns = nil
			reason = `it counts as a value: write "ignore_case"`
			meant.IgnoreCase = true
		case i == 0 && (c.Regex || c.On == model.Value) && (word == "!=" || word == "!~" || word == "!~*"):
			patterns = nil
			reason = `it counts as a value: write "not"`
			meant.Not = !meant.Not
			meant.IgnoreCase = meant.IgnoreCase || word == "!~*"
		case c.Regex && word == "~*":
			patterns = nil
			reason = `it counts as an expression, which matches any text: write "ignore_case"`
			meant.IgnoreCase = true
		case c.Regex && word == "~", c.On == model.Value && (word == "=" || word == "=="):
			patterns = nil
			reason = "it counts as a value: remove it"
		case word == "~", word == "~*":
			reason = notRegexp
			meant.IgnoreCase = meant.IgnoreCase || word == "~*"
			patterns = globsOf(words[i+1])
		}

		meant.Patterns = append(meant.Patterns, patterns...)
		if reason != "" {
			reasons = append(reasons, label(meant, word)+": "+reason)
		}
	}

	if c.Not && meant.Not { // the guard already covers all but the literal value, which may be a token with any sign in it
		return c, reasons
	}

	return meant, reasons
}

// withNetmasks adds the network of each address that is followed by a netmask, and returns a reason for each.
func withNetmasks(list []netip.Prefix) (meant []netip.Prefix, reasons []string) {
	meant = slices.Clip(list)
	for i, mask := range list {
		bits, _ := net.IPMask(mask.Addr().AsSlice()).Size()
		if i > 0 && syntax.IsNetmask(mask) && bits > 0 && bits < 32 && list[i-1].Bits() == 32 {
			network := netip.PrefixFrom(list[i-1].Addr(), bits).Masked()
			meant = append(meant, network)
			reasons = append(reasons, fmt.Sprintf("%v counts as an address: write %v", mask.Addr(), network))
		}
	}

	return meant, reasons
}

// label quotes a word, unless it may be a secret. Every role can read the proxy's warnings.
func label(c model.Condition, word string) string {
	if maySeeSecret(c) && !strings.EqualFold(word, "not") {
		return "a value of " + c.Name
	}
	return strconv.Quote(redact.URL(word))
}

func maySeeSecret(c model.Condition) bool {
	if c.On != model.Value {
		return c.On == model.Cookie || c.On == model.Header && redact.SecretHeader(c.Name)
	}

	t, _ := ParseTemplate(model.Template(c.Name)) // Compile reports the error
	return slices.ContainsFunc(t.parts, func(p part) bool {
		return p.variable == "cookie" || p.variable == "parameter" || p.variable == "header" && redact.SecretHeader(p.text)
	})
}

var methods = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "CONNECT", "TRACE", "TRACK"}

const notRegexp = "it is a shell pattern, not a regular expression: * matches any text"

// The signs of another syntax. A backslash before a sign says that it is meant.
var (
	escaped    = lazy.Compile(`\\.`)
	regexpSign = lazy.Compile(`^~?\^|^\.\*.|\$$|\(\.\*|[.\]]\+`)
	listSign   = lazy.Compile(`\||[,;]$|\w\*,\w|\{.*,.*\}`)
	pathList   = lazy.Compile(`[,; ]+(/|\*[./])`)
	textEscape = lazy.Compile(`%(20|[89a-fA-F][[:xdigit:]])`)
	group      = lazy.Compile(`\(([^()]*)\)|\{([^{}]*)\}`)
)

var sign = lazy.Compile(`[|^$+,; ]`)

// quoteSigns escapes what Doubts would take for another syntax in a literal pattern.
func quoteSigns(pattern string) string {
	if regexpSign.MatchString(pattern) || listSign.MatchString(pattern) || pathList.MatchString(pattern) {
		return sign.ReplaceAllString(pattern, `\$0`)
	}
	return pattern
}

// respell returns the patterns that a word stands for, with a reason unless that is the word itself.
func respell(c *model.Condition, word string) (patterns []string, reason string) {
	const notList = "it is one pattern: put only blanks between several, without quotes"
	switch bare := escaped.ReplaceAllString(word, "_"); {
	case regexpSign.MatchString(bare):
		patterns = globsOf(word)
		reason = notRegexp

	case listSign.MatchString(bare), c.On == model.Path && pathList.MatchString(bare):
		patterns = alternatives(pathList.ReplaceAllString(word, "|$1"))
		reason = notList

	case c.On == model.Path && textEscape.MatchString(bare):
		patterns = []string{decode(word)}
		reason = "paths are matched after decoding: write the character itself"

	case c.On == model.Method && !slices.Contains(methods, word):
		i := slices.IndexFunc(methods, func(m string) bool { return english.TypoDistance(word, m) == 1 })
		if i >= 0 && !isGlob(word) {
			patterns = methods[i : i+1]
			reason = "no such method is known: write " + methods[i]
		}

	case c.On == model.Query && strings.HasPrefix(word, "?"):
		patterns = []string{word[1:]}
		reason = "a query is matched without its ?: remove it"

	case c.On == model.Header && strings.EqualFold(c.Name, "Host"):
		host := word
		if r, err := ParseURL(word); err == nil {
			host = r.Host
		}

		if host != word {
			patterns = []string{host}
			reason = "clients send " + host + ": use a host block"
		}
	}

	if len(patterns) == 0 || slices.ContainsFunc(patterns, unusable) {
		return []string{word}, ""
	}

	return patterns, reason
}

func hasText(pattern string) bool {
	return strings.ContainsFunc(pattern, func(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) })
}

// unusable reports whether a guess is malformed, or matches nearly all. A word such as *|* looks for the sign itself.
func unusable(pattern string) bool {
	_, err := glob.Parse(pattern)
	return err != nil || isGlob(pattern) && !hasText(pattern)
}

var regexpWildcards = strings.NewReplacer(".*", "*", ".+", "?*", "]+", "]*", `\d+`, "[0-9]*", "(?:", "(", ")?", "|)")

// globsOf returns patterns for a simple regular expression.
func globsOf(expression string) (patterns []string) {
	for _, p := range alternatives(regexpWildcards.Replace(strings.TrimPrefix(expression, "~"))) {
		p, begins := strings.CutPrefix(p, "^")
		p, ends := strings.CutSuffix(p, "$")
		if !begins && !strings.HasPrefix(p, "/") {
			p = "*" + p
		}
		if !ends {
			p += "*"
		}

		patterns = append(patterns, p)
	}

	return patterns
}

// mostAlternatives bounds the expansion of one word, which each group multiplies.
const mostAlternatives = 256

// alternatives expands a|b, a,b, x(a|b) and x{a,b}.
func alternatives(word string) (all []string) {
	queue := []string{word}
	for i := 0; i < min(len(queue), mostAlternatives); i++ {
		word = queue[i]
		if at := group.FindStringIndex(word); at == nil {
			all = append(all, strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune("|,;", c) })...)
		} else if len(queue) < mostAlternatives {
			for _, choice := range strings.SplitN(strings.ReplaceAll(word[at[0]+1:at[1]-1], ",", "|"), "|", mostAlternatives) {
				queue = append(queue, word[:at[0]]+choice+word[at[1]:])
			}
		}
	}

	return all
}
