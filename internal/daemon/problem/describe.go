package problem

import (
	"cmp"
	"maps"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// InChinese is the suffix of a value's Chinese twin: the Chinese templates take "reason_zh" for $reason if it is there.
const InChinese = "_zh"

// Tentative is the name of a value that lowers a critical problem to a warning, because no client is known to suffer.
const Tentative = "tentative"

// Slight is the name of a value that lowers any problem to a notice, because a healthy site may show it too.
const Slight = "slight"

// defaults has the values that some who report a code leave out, such as a director of an earlier version.
var defaults = map[status.Code]status.Values{
	ServerDisabled: {"state": "disabled", "state" + InChinese: "停用"}, // only a drain sets it
	ClientsStalled: {"stage": "before the server's first byte", "stage" + InChinese: "服务器发出第一个字节之前"},
}

// Describe returns the problem for a code, with the templates of both languages filled with the sanitized values. An
// unknown code becomes a warning that shows only the code. The values "command" and "machine" also fill the fields of
// those names, "command" only if the cause is proven.
func Describe(code status.Code, since time.Time, values status.Values) status.Problem {
	k, known := Lookup(code)
	if !known {
		bare := Text{What: OneLine(string(code))}
		k = Kind{Level: status.Warning, English: bare, Chinese: bare}
	}

	clean := status.Values{}
	maps.Copy(clean, defaults[code])

	for name, value := range values {
		clean[name] = OneLine(value)
		if name == "command" {
			clean[name] = oneLine(value, longestCommand)
		}
	}

	proof := cmp.Or(evidence[code], Evidence{"$evidence", "$evidence"})
	english := k.English.fill(proof.English, func(name string) string { return clean[name] })

	chinese := func(name string) string { return cmp.Or(clean[name+InChinese], clean[name]) }
	p := status.Problem{
		Code:     code,
		Level:    k.Level,
		Values:   clean,
		Since:    since,
		What:     english.What,
		Why:      english.Why,
		Advice:   english.Advice,
		Evidence: english.Evidence,
		Causes:   causesOf(code),
		Machine:  clean["machine"],
		Chinese:  k.Chinese.tight(chinese).fill(tight(proof.Chinese, chinese), chinese),
	}
	if clean[Tentative] != "" && p.Level == status.Critical {
		p.Level = status.Warning
	}
	if clean[Slight] != "" {
		p.Level = status.Notice
	}
	if p.Causes == nil {
		p.Command = clean["command"]
	}

	return p
}

func (t Text) fill(evidence string, value func(name string) string) status.Words {
	return status.Words{
		What:     os.Expand(t.What, value),
		Why:      os.Expand(t.Why, value),
		Advice:   expandAdvice(t.Advice, value),
		Evidence: os.Expand(evidence, value),
	}
}

// spelledOut matches a command that a template spells out. The producer of a $command quotes its words itself.
var spelledOut = lazy.Compile(`"(?:drover|ip) [^"]*"`)

// expandAdvice fills a template, and quotes the values in its commands, so that they can be pasted into a shell.
func expandAdvice(template string, value func(name string) string) string {
	var text strings.Builder
	done := 0
	for _, at := range spelledOut.FindAllStringIndex(template, -1) {
		text.WriteString(os.Expand(template[done:at[0]], value))
		text.WriteString(os.Expand(template[at[0]:at[1]], func(name string) string { return shell.Quote(value(name)) }))
		done = at[1]
	}

	return text.String() + os.Expand(template[done:], value)
}

// The lengths in bytes at which values are truncated. A command is useless unless it is whole.
const (
	longestValue   = 400
	longestCommand = 16 << 10
)

// OneLine sanitizes text from another machine for use in a sentence. It truncates the text, and replaces each run of
// spaces and unprintable characters with one space.
func OneLine(text string) string { return oneLine(text, longestValue) }

func oneLine(text string, longest int) string {
	if len(text) > longest {
		text = strings.ToValidUTF8(text[:longest], "") + "..."
	}
	return strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }), " ")
}
