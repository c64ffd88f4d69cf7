package haproxy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// lineWords is HAProxy's MAX_LINE_ARGS.
const lineWords = 64

// quotedWord matches a word as quote writes it.
var quotedWord = lazy.Compile(`(?:'[^']*'|"(?:\\.|[^"\\])*"|\S)+`)

// shorten returns a rule that HAProxy can read. If the rule has too many words, its tests in braces
// become named ACLs, which shorten writes out.
func (e *exporter) shorten(rule string) string {
	if strings.Count(rule, " ") < lineWords-1 { // much quicker than finding the words
		return rule
	}

	words := quotedWord.FindAllString(rule, -1)
	first := slices.Index(words, "if")
	if len(words) < lineWords || first < 0 {
		return rule
	}

	short := slices.Clone(words[:first])
	for i := first; i < len(words); i++ {
		word := words[i]
		if word == "{" || word == "!{" {
			if n := slices.Index(words[i:], "}"); n > 0 {
				e.lists++
				name := fmt.Sprint("test", e.lists)
				e.line("acl %s %s", name, strings.Join(words[i+1:i+n], " "))
				word = strings.TrimSuffix(word, "{") + name
				i += n
			}
		}

		short = append(short, word)
	}

	return strings.Join(short, " ")
}
