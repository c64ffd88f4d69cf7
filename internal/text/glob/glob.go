// Package glob matches paths against shell patterns (POSIX, Shell Command Language, "Pattern Matching Notation"), and
// spots patterns that are probably mistyped. docs/limits.md#values has the grammar.
//
// It translates a pattern for path.Match, which needs at most as many steps as the product of the two lengths.
package glob

import (
	"errors"
	"path"
	"strings"
	"unicode/utf8"
)

// maxLength is the length of the longest pattern, in bytes. A path has the same limit.
const maxLength = 4096

// A Pattern is a shell pattern in the syntax of path.Match, which fs.Glob and filepath.Glob take too.
type Pattern string

// Parse translates a shell pattern. It changes the text only where path.Match would refuse or misread it.
func Parse(text string) (Pattern, error) {
	if len(text) > maxLength {
		return "", errors.New("expected a pattern of at most 4096 bytes")
	}

	var out strings.Builder
	for text != "" {
		token, rest, err := next(text)
		if err != nil {
			return "", err
		}
		out.WriteString(token)
		text = rest
	}

	return Pattern(out.String()), nil
}

// next translates the byte, escaped byte or set at the start of text, and returns it with the remaining text.
func next(text string) (token, rest string, err error) {
	switch {
	case text[0] == '[':
		return parseSet(text[1:])
	case text == `\`:
		return "", "", errors.New(`expected a character after \`)
	case text[0] == '\\':
		return text[:2], text[2:], nil
	}

	return text[:1], text[1:], nil
}

// Match reports whether the whole name matches. No wildcard matches a slash.
func (p Pattern) Match(name string) bool {
	match, _ := path.Match(string(p), name)                  // Parse has checked the syntax
	match = match && strings.Count(name, "/") == p.slashes() // path.Match lets [^a] match a slash
	if match && !isASCII(name) && strings.ContainsAny(string(p), "?[") {
		return p.matchCharacters(name)
	}
	return match
}

// matchCharacters is a slower Match in which * takes only whole characters. In path.Match it can
// take a part of one, and leave the other bytes to ? or a set.
func (p Pattern) matchCharacters(name string) bool {
	pattern := string(p)
	afterStar := ""
	retry := "" // where the last * ends in name
	for pattern != "" || name != "" {
		if rest, ok := strings.CutPrefix(pattern, "*"); ok {
			pattern, afterStar, retry = rest, rest, name
		} else if rest, size := matchFirst(pattern, name); size > 0 {
			pattern = rest
			name = name[size:]
		} else if c, size := utf8.DecodeRuneInString(retry); size > 0 && c != '/' {
			retry = retry[size:]
			pattern, name = afterStar, retry
		} else {
			return false
		}
	}

	return true
}

// matchFirst returns the pattern after its first token, and how many bytes at the start of name that token matches.
func matchFirst(pattern, name string) (rest string, size int) {
	if pattern == "" || name == "" {
		return "", 0
	}

	_, rest, _ = next(pattern)

	token := pattern[:len(pattern)-len(rest)] // it is translated already
	size = 1
	if token[0] == '?' || token[0] == '[' {
		if name[0] == '/' {
			return "", 0
		}
		_, size = utf8.DecodeRuneInString(name)
	}

	if match, _ := path.Match(token, name[:size]); !match {
		return "", 0
	}

	return rest, size
}

// slashes counts the slashes outside sets.
func (p Pattern) slashes() (n int) {
	for rest := string(p); rest != ""; {
		var token string
		token, rest, _ = next(rest)
		if token == "/" || token == `\/` {
			n++
		}
	}

	return n
}

// MatchBytes reports whether name matches a shell pattern in the C locale, where ? and a set match one byte. That is
// how tar and find match under LC_ALL=C. A malformed pattern matches nothing.
func MatchBytes(pattern, name string) bool {
	p, err := Parse(widen(pattern))
	return err == nil && p.Match(widen(name))
}

// widen makes a character of each byte.
func widen(text string) string {
	if isASCII(text) {
		return text
	}

	wide := make([]rune, len(text))
	for i := range wide {
		wide[i] = rune(text[i])
	}

	return string(wide)
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return c > 0x7f })
}

// CutFolder reports whether the first names of an absolute pattern match an absolute folder, and returns the rest. That
// is "" or begins with a slash.
func CutFolder(pattern, folder string) (rest string, ok bool) {
	names := strings.Split(pattern, "/")
	depth := strings.Count(folder, "/") + 1
	if len(names) < depth {
		return "", false
	}

	head := strings.Join(names[:depth], "/")
	if p, err := Parse(head); head != folder && (err != nil || !p.Match(folder)) {
		return "", false
	}

	return pattern[len(head):], true
}
