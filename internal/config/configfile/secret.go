package configfile

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// These patterns find secrets in the raw text, not in the parsed statements, because comments and lines for other hosts
// can hold secrets too.
var (
	secretKeyword = lazy.Compile(keywordStart + `(auth_pass|passwd|password|key|webhook)["']?[ \t]+`)
	// values matches words up to a brace, a comment or the backslash that continues a definition.
	values = lazy.Compile(`^` + word + `(?:[ \t]+` + word + `)*`)
	// hookPlace matches what is not secret in a web hook: its kind and its host.
	hookPlace  = lazy.Compile(`^(?:generic|dingtalk|wecom|feishu)[ \t]+(?:https?://[\w.:\[\]-]+/)?`)
	reference  = lazy.Compile(`\$\{?(\w+)`)
	definition = lazy.Compile(`\$(\w+)=[ \t]*`)
	list       = lazy.Compile(`~LST\(\s*(\{[^}]*\}|\w+)\s*,([^)]*)`)
	name       = lazy.Compile(`\w+`)
)

const (
	quoted = `"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\$\{[^}]*\}`
	word   = `(?:` + quoted + `|\\\S|[^\s{}#!\\])(?:` + quoted + `|[^\s}]|\}+[^\s}])*`
)

// A span is the range of bytes that a secret occupies in a text.
type span struct{ from, to int }

// variables are the names of the variables that hold secrets.
type variables map[string]bool

// secretVariables returns the names of the variables that the secrets in texts refer to, directly or through other
// variables.
func secretVariables(texts ...string) variables {
	found := variables{}
	for known, depth := -1, 0; known < len(found) && depth < deepestVariable; depth++ {
		known = len(found)

		for _, text := range texts {
			for _, s := range found.secrets(text) {
				for _, m := range reference.FindAllStringSubmatch(text[s.from:s.to], -1) {
					found[m[1]] = true
				}
			}
		}
	}

	return found
}

// deepestVariable is how many levels of variables within variables secretVariables follows.
const deepestVariable = 64

// secrets returns the positions of the secrets in text, sorted and without overlaps.
func (v variables) secrets(text string) []span {
	var all []span
	var maps mapScanner
	at := 0
	continued := false
	for line := range strings.Lines(input.LineEnds(text)) {
		found, continues := v.inLine(line, continued)
		if plain := withSpaces(line); plain != line { // such a blank may separate words, or be part of a secret
			more, goesOn := v.inLine(plain, continued)
			found = append(found, more...)
			continues = continues || goesOn
		}

		found = append(found, maps.inLine(withSpaces(line))...)
		continued = continues
		slices.SortFunc(found, func(a, b span) int { return a.from - b.from })

		for _, s := range found {
			if n := len(all); n > 0 && at+s.from <= all[n-1].to {
				all[n-1].to = max(all[n-1].to, at+s.to)
			} else if s.from < s.to {
				all = append(all, span{at + s.from, at + s.to})
			}
		}

		at += len(line)
	}

	return all
}

// inLine returns the positions of the secrets in a line. See defined for continued and continues.
func (v variables) inLine(line string, continued bool) (found []span, continues bool) {
	found, continues = v.defined(line, continued)
	found = slices.Concat(found, afterKeywords(line), inHeaders(line), inWhen(line), inRequests(line))
	for _, s := range redact.Find(line) {
		found = append(found, span{s.From, s.To})
	}
	return found, continues
}

// withSpaces replaces each blank that the patterns don't know with as many spaces as it has bytes, so positions stay.
func withSpaces(line string) string {
	var plain []byte
	for i, c := range strings.TrimRight(line, "\r\n") {
		if c != ' ' && c != '\t' && unicode.IsSpace(c) {
			if plain == nil {
				plain = []byte(line)
			}
			copy(plain[i:i+utf8.RuneLen(c)], "   ")
		}
	}

	if plain == nil {
		return line
	}

	return string(plain)
}

// afterKeywords returns the positions of the values that follow secret keywords, such as auth_pass, in a line.
func afterKeywords(line string) (found []span) {
	if !strings.Contains(line, "pass") && !strings.Contains(line, "key") && !strings.Contains(line, "webhook") {
		return nil
	}

	end := 0
	for _, m := range secretKeyword.FindAllStringSubmatchIndex(line, -1) {
		keyword := line[m[2]:m[3]]
		from := m[1]
		if from <= end || keyword == "key" && strings.HasPrefix(line[from:], "/") { // in SSL, key names a file
			continue
		}

		end = from + len(values.FindString(line[from:]))
		if keyword == "webhook" {
			from += len(hookPlace.FindString(line[from:]))
		}

		found = append(found, span{from, end})
	}

	return found
}

// defined returns the positions of the values that a line assigns to secret variables. It also reports whether the last
// value goes on in the next line. Pass that result as the argument continued when calling it for that line.
func (v variables) defined(line string, continued bool) (found []span, continues bool) {
	if len(v) == 0 {
		return nil, false
	}

	continues = syntax.Continues(line)
	line = strings.TrimSuffix(strings.TrimRight(line, " \t\r\n"), `\`)
	if continued {
		return []span{{0, len(line)}}, continues
	}

	for _, m := range list.FindAllStringSubmatchIndex(line, -1) {
		if slices.ContainsFunc(name.FindAllString(line[m[2]:m[3]], -1), func(n string) bool { return v[n] }) {
			found = append(found, span{m[4], m[5]})
		}
	}

	for _, m := range definition.FindAllStringSubmatchIndex(line, -1) {
		if v[line[m[2]:m[3]]] {
			return append(found, span{m[1], len(line)}), continues
		}
	}

	return found, false
}
