package main

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// wrapMixed wraps English and Chinese text into lines of at most width columns. A quoted command stays on one line if
// it fits on one. Otherwise its lines end with a backslash, so that it can be pasted into a shell.
func wrapMixed(text string, width int) (lines []string) {
	text = strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }), " ")
	line := ""
	for _, word := range unbreakables(text, width) {
		room := width
		if strings.Count(strings.Join(lines, "")+line+word, `"`)%2 == 1 { // for the backslash
			room -= 2
		}
		if line != "" && columnsOf(line+strings.TrimRight(word, " ")) > room {
			if line = strings.TrimRight(line, " "); strings.Count(strings.Join(lines, "")+line, `"`)%2 == 1 {
				line += ` \`
			}
			lines, line = append(lines, line), ""
		}
		for line += word; columnsOf(strings.TrimRight(line, " ")) > width; {
			head := firstColumns(line, width)
			lines, line = append(lines, head), line[len(head):]
		}
	}
	if line = strings.TrimRight(line, " "); line != "" {
		lines = append(lines, line)
	}
	return lines
}

// unbreakables splits a text where a line may end: after a blank, and around a Chinese character, but not before a
// closing mark or after an opening one.
func unbreakables(text string, width int) (words []string) {
	begin, previous, keepUntil := 0, ' ', 0
	for i, c := range text {
		wide := columnsOf(string(c)) > 1 || columnsOf(string(previous)) > 1
		if i > begin && i >= keepUntil && c != ' ' && (previous == ' ' || wide) && !strings.ContainsRune("，。；：、）？！,.;:)", c) && previous != '（' {
			words, begin = append(words, text[begin:i]), i
		}
		if opens := c == '"' && strings.Count(text[:i], `"`)%2 == 0; opens {
			if end := strings.IndexByte(text[i+1:], '"'); end >= 0 && columnsOf(text[i:i+end+2])+2 <= width {
				keepUntil = i + end + 2
			}
		}
		if rest, next := text[i:], strings.HasSuffix(text[:i], "&& "); next && i >= keepUntil { // the next command of a list
			if end := strings.IndexAny(rest, `&"`); end >= 0 && columnsOf(rest[:end])+4 <= width {
				keepUntil = i + end + 1
			}
		}
		previous = c
	}
	return append(words, text[begin:])
}

// firstColumns returns the longest start of a text that fits in width columns.
func firstColumns(text string, width int) string {
	end := 0
	for _, c := range text {
		if width -= columnsOf(string(c)); width < 0 {
			break
		}
		end += utf8.RuneLen(c)
	}
	return text[:end]
}
