package configfile

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

var (
	// whenLine matches a condition of the proxy on a template, and its patterns.
	whenLine = lazy.Compile(keywordStart + `when(?:_regex)?["']?[ \t]+` + modifiers + `(` + headerWord + `)[ \t]+` + modifiers +
		`(` + headerWord + `(?:[ \t]+` + headerWord + `)*)`)
	// mapPart matches the beginning of a map with its template, a case with its pattern, another
	// word, or the end of a block.
	mapPart = lazy.Compile(`["']?map["']?[ \t]+[^\s{}]+[ \t]+(` + headerWord + `)|["']?(?:match|regex)["']?[ \t]+(` + headerWord + `)|` +
		`[#!]+[ \t]*|` + headerWord + `|(\})`)
	namedField = lazy.Compile(`\{(header|cookie|query)\.([^{}]+)\}`)
)

// testsSecret reports whether what is compared with a template may be a secret.
func testsSecret(template string) bool {
	for _, m := range namedField.FindAllStringSubmatch(template, -1) {
		secretHeader := m[1] == "header" && redact.SecretHeader(m[2])
		secretQuery := m[1] == "query" && redact.Find("?"+m[2]+"=x") != nil
		if m[1] == "cookie" || secretHeader || secretQuery {
			return true
		}
	}

	return false
}

// inWhen returns the positions of the secret patterns of the conditions when and when_regex in a line.
func inWhen(line string) (found []span) {
	if !strings.Contains(line, "when") {
		return nil
	}

	for _, m := range whenLine.FindAllStringSubmatchIndex(line, -1) {
		if testsSecret(line[m[2]:m[3]]) {
			found = append(found, span{m[4], m[5]})
		}
	}

	return found
}

// A mapScanner finds the patterns of the maps that test a secret. It must get the lines in order.
type mapScanner struct{ inside bool }

func (s *mapScanner) inLine(line string) (found []span) {
	if !s.inside && !strings.Contains(line, "map") {
		return nil
	}

	comment := false // its braces close nothing, but it may have an old case
	for _, m := range mapPart.FindAllStringSubmatchIndex(line, -1) {
		switch {
		case m[2] >= 0:
			s.inside = s.inside && comment || testsSecret(line[m[2]:m[3]])
		case m[4] >= 0 && s.inside:
			found = append(found, span{m[4], m[5]})
		case m[6] >= 0:
			s.inside = s.inside && comment
		case line[m[0]] == '#' || line[m[0]] == '!':
			comment = true
		}
	}

	return found
}
