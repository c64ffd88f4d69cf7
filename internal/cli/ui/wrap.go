package ui

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

const shellLiteral = ` '[^']*'(?:\\''[^']*')*` // a blank, and a word in single quotes

var (
	literalWord   = lazy.Compile(shellLiteral)
	quotedCommand = lazy.Compile(`"(?:` + shellLiteral + `|[^"])*"`)
)

// A wrapRule says whether a line may end before a byte of a text.
type wrapRule int

const (
	inProse   wrapRule = iota
	inCommand          // only after a blank, and with a backslash
	unbroken
)

// WrapMixed wraps English and Chinese text into lines of at most width columns. A quoted command stays on one line if
// it fits on one. Otherwise its lines end with a backslash, so that it can be pasted into a shell. For the same reason,
// a command's word is never split, even if it is too wide.
func WrapMixed(text string, width int) (lines []string) {
	text = strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }), " ")
	rules := wrapRules(text, width)
	line := ""
	at := 0
	for _, word := range unbreakables(text, rules) {
		begin, room := at, width
		at += len(word)
		if rules[at] == inCommand { // for the backslash
			room -= 2
		}

		if line != "" && Width(line+strings.TrimRight(word, " ")) > room {
			line = strings.TrimRight(line, " ")
			if rules[begin] == inCommand {
				line += ` \`
			}
			lines = append(lines, line)
			line = ""
		}

		splittable := rules[begin] == inProse && !strings.Contains(word, `"`)
		line += word
		for splittable && Width(strings.TrimRight(line, " ")) > width {
			head := firstColumns(line, width)
			lines = append(lines, head)
			line = line[len(head):]
		}
	}

	line = strings.TrimRight(line, " ")
	if line != "" {
		lines = append(lines, line)
	}

	return lines
}

// wrapRules returns the rule for each byte of a text, and for its end.
func wrapRules(text string, width int) []wrapRule {
	rules := make([]wrapRule, len(text)+1)
	mark := func(from, to int, rule wrapRule) {
		for i := from + 1; i < to; i++ {
			rules[i] = rule
		}
	}

	for _, at := range quotedCommand.FindAllStringIndex(text, -1) {
		begin := at[0]
		command := text[at[0]:at[1]]
		if Width(command)+2 <= width {
			mark(begin, at[1], unbroken)
			continue
		}

		mark(begin, at[1], inCommand)
		for _, word := range literalWord.FindAllStringIndex(command, -1) {
			mark(begin+word[0]+1, begin+word[1], unbroken)
		}

		for part := range strings.SplitAfterSeq(command, "&& ") { // the commands of a list
			if Width(part)+1 <= width {
				mark(begin, begin+len(part), unbroken)
			}
			begin += len(part)
		}
	}

	return rules
}

// unbreakables splits a text at each place where a line may end.
func unbreakables(text string, rules []wrapRule) (words []string) {
	begin := 0
	previous := ' '
	for i, c := range text {
		if i > begin && mayBreak(previous, c, rules[i]) {
			words = append(words, text[begin:i])
			begin = i
		}
		previous = c
	}

	return append(words, text[begin:])
}

// mayBreak reports whether a line may end between two characters: after a blank, and around a Chinese character, but not
// before a closing mark or after an opening mark.
func mayBreak(previous, next rune, rule wrapRule) bool {
	const closingMarks = "，。；：、）？！,.;:)"

	if rule == unbroken || next == ' ' {
		return false
	}
	if previous == '（' || strings.ContainsRune(closingMarks, next) {
		return false
	}

	besideChinese := Width(string(previous)) > 1 || Width(string(next)) > 1
	return previous == ' ' || (rule == inProse && besideChinese)
}

// firstColumns returns the longest start of a text that fits in width columns.
func firstColumns(text string, width int) string {
	end := 0
	for _, c := range text {
		width -= Width(string(c))
		if width < 0 {
			break
		}
		end += utf8.RuneLen(c)
	}

	return text[:end]
}
