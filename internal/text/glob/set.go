package glob

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// classes has the members of each character class in the C locale. No set matches a slash, so punct omits it.
var classes = map[string]string{
	"alnum":  "0-9A-Za-z",
	"alpha":  "A-Za-z",
	"blank":  " \t",
	"cntrl":  "\x01-\x1f\x7f",
	"digit":  "0-9",
	"graph":  "!-~",
	"lower":  "a-z",
	"print":  " -~",
	"punct":  "!-.:-@[-`{-~",
	"space":  " \t-\r",
	"upper":  "A-Z",
	"xdigit": "0-9A-Fa-f",
}

var className = lazy.Compile(`^\[:([a-z]+):\]`)

var errUnclosed = errors.New(`expected ] after [: put " around a pattern with ! or #, or write \[`)

// parseSet translates the set that follows an opening bracket, and returns it with the remaining text.
func parseSet(text string) (set, rest string, err error) {
	var out strings.Builder
	out.WriteByte('[')

	if strings.HasPrefix(text, "!") || strings.HasPrefix(text, "^") {
		out.WriteByte('^')
		text = text[1:]
	}

	for first := true; first || !strings.HasPrefix(text, "]"); first = false {
		var members string
		if members, text, err = parseMembers(text); err != nil {
			return "", "", err
		}
		out.WriteString(members)
	}

	return out.String() + "]", text[1:], nil
}

// parseMembers translates the class, range or character at the start of text.
func parseMembers(text string) (members, rest string, err error) {
	if m := className.FindStringSubmatch(text); m != nil && classes[m[1]] != "" { // Doubt warns of other names
		return classes[m[1]], text[len(m[0]):], nil
	}

	low, rest, err := parseMember(text)
	if err != nil || !strings.HasPrefix(rest, "-") || strings.HasPrefix(rest, "-]") {
		return low, rest, err
	}

	high, rest, err := parseMember(rest[1:])
	return low + "-" + high, rest, err
}

// parseMember translates the character at the start of text, which may be escaped.
func parseMember(text string) (member, rest string, err error) {
	rest, escaped := strings.CutPrefix(text, `\`)
	c, size := utf8.DecodeRuneInString(rest)
	switch {
	case size == 0:
		return "", "", errUnclosed
	case c == utf8.RuneError && size == 1:
		return "", "", errors.New("expected UTF-8 between [ and ]")
	case escaped || c == '-' || c == ']':
		return `\` + rest[:size], rest[size:], nil
	}

	return rest[:size], rest[size:], nil
}
