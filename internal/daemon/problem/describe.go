package problem

import (
	"cmp"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// InChinese is the suffix of a value's Chinese twin: the Chinese templates take "reason_zh" for $reason if it is there.
const InChinese = "_zh"

// Describe returns the problem for a code, with the templates of both languages filled with the sanitized values. An
// unknown code becomes a warning that shows only the code. The values "command" and "machine" also fill the fields of
// those names.
func Describe(code status.Code, since time.Time, values status.Values) status.Problem {
	k, known := Lookup(code)
	if !known {
		bare := Text{What: OneLine(string(code))}
		k = Kind{Level: status.Warning, English: bare, Chinese: bare}
	}
	clean := status.Values{}
	for name, value := range values {
		clean[name] = OneLine(value)
	}
	proof := cmp.Or(evidence[code], Evidence{"$evidence", "$evidence"})
	english := k.English.fill(proof.English, func(name string) string { return clean[name] })
	return status.Problem{
		Code: code, Level: k.Level, Values: clean, Since: since, What: english.What, Why: english.Why, Advice: english.Advice,
		Evidence: english.Evidence, Command: clean["command"], Machine: clean["machine"],
		Chinese: k.Chinese.fill(proof.Chinese, func(name string) string { return cmp.Or(clean[name+InChinese], clean[name]) }),
	}
}

func (t Text) fill(evidence string, value func(name string) string) status.Words {
	return status.Words{
		What: os.Expand(t.What, value), Why: os.Expand(t.Why, value), Advice: os.Expand(t.Advice, value), Evidence: os.Expand(evidence, value),
	}
}

// longestValue is the length in bytes at which OneLine truncates a text.
const longestValue = 400

// OneLine sanitizes text from another machine for use in a sentence. It truncates the text, and replaces each run of
// spaces and unprintable characters with one space.
func OneLine(text string) string {
	if len(text) > longestValue {
		text = strings.ToValidUTF8(text[:longestValue], "") + "..."
	}
	return strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }), " ")
}
