package convert

import (
	"cmp"
	"regexp"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Usage describes a directive's arguments as a manual does:
// "off | <path> [gzip|flush=<time>]...". A bar between blanks separates whole forms, and a bar
// within a word separates that word's spellings.
type Usage struct {
	Text    string
	pattern func() *regexp.Regexp
}

var (
	usageWord   = lazy.Compile(`^(\[*)(.*?)((?:\]|\.\.\.)*)$`)
	placeholder = lazy.Compile(`<\w+>`)
	repeats     = strings.NewReplacer("]...", ")*", "]", ")?", "...", "+", "[", "(?:")
)

// NewUsage returns a usage. values has the regular expression of each placeholder that does not stand for any text.
func NewUsage(text string, values map[string]string) Usage {
	value := func(name string) string { return "(?:" + cmp.Or(values[name], `[^\x00]*`) + ")" }
	return Usage{cmp.Or(text, "no arguments"), sync.OnceValue(func() *regexp.Regexp {
		var out strings.Builder
		for word := range strings.FieldsSeq(text) {
			m := usageWord.FindStringSubmatch(word)
			if word != "|" {
				spellings := placeholder.ReplaceAllStringFunc(strings.ReplaceAll(m[2], ".", `\.`), value)
				word = repeats.Replace(m[1]) + "(?:(?:" + spellings + `)\x00)` + repeats.Replace(m[3])
			}
			out.WriteString(word)
		}

		return regexp.MustCompile("^(?:" + out.String() + ")$")
	})}
}

// Allows reports whether the arguments, which have no NUL, fit the usage.
func (u Usage) Allows(args []string) bool {
	text := strings.Join(args, "\x00")
	if len(args) > 0 {
		text += "\x00"
	}
	return u.pattern().MatchString(text)
}
