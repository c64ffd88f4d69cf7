package syntax

import (
	"bufio"
	"bytes"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

const indent = "    "

// Format reformats a configuration: one statement per line, blocks indented by four spaces, and at
// most one empty line in a row. Comments, variables, conditions and sequences are kept, and Read
// gives the same result as before. UTF-16 becomes UTF-8, line ends become LF, and a byte-order mark
// is removed. It returns an error if source is not text, or if the result would be too large to
// read.
func Format(source string) ([]byte, error) {
	if err := checkText(source); err != nil {
		return nil, err
	}

	text := input.Text(source)
	if strings.Count(text, "\n") > maxLines {
		return nil, fmt.Errorf("too large: expected at most %d lines", maxLines)
	}

	f := &formatter{}
	if len(text) > maxLine/16 { // growing step by step would take twice the memory
		f.out.Grow(MaxText + 2*maxLine)
	}

	continues := false
	for line := range strings.Lines(text) {
		if len(line) > maxLine {
			return nil, fmt.Errorf("a line is too long: expected at most %d MiB", maxLine>>20)
		}

		line = strings.TrimRight(line, " \t\r\n")
		_, begins := beginsDefinition(line)
		switch {
		case continues || begins: // a multi-line definition: its text is the value, so keep it
			f.write(line, "")
			continues = Continues(line)
		default:
			f.line(line)
		}

		if f.full() {
			break
		}
	}

	f.end()
	if f.full() {
		return nil, &input.TooLargeError{Limit: MaxText}
	}

	return f.out.Bytes(), nil
}

// A formatter writes formatted lines. It holds back the last line, because an opening brace may still be appended to
// it.
type formatter struct {
	out   bytes.Buffer
	depth int
	empty bool // an empty line is pending
	open  bool // an opening brace may be appended to last
	last  string
	note  string // the comment of last
	some  bool   // last holds a line
}

func (f *formatter) full() bool { return f.out.Len() > MaxText }

// line formats one line of the source.
func (f *formatter) line(line string) {
	code := decomment(line)
	comment := strings.TrimSpace(line[len(code):])
	code = strings.TrimSpace(code)
	if code == "" && comment == "" {
		f.empty = true
		return
	}

	if code == "" {
		f.put(comment, "", false)
		return
	}

	if strings.HasPrefix(code, "~") {
		f.put(code, comment, false)
		return
	}

	parts := cutAtBraces(code)
	for i, part := range parts {
		note := ""
		if i == len(parts)-1 {
			note = comment
		}
		f.part(part, note)
	}
}

// part writes one statement or brace with its trailing comment, and adjusts the indentation.
func (f *formatter) part(text, note string) {
	switch {
	case text == "{" && f.open:
		f.last += " {"
		if note != "" {
			f.note = strings.TrimSpace(f.note + " " + note)
		}
		f.open = false
		f.depth++
	case text == "{":
		f.put("{", note, false)
		f.depth++
	case text == "}":
		f.depth = max(f.depth-1, 0)
		f.empty = false
		f.put("}", note, false)
	default:
		f.put(squeeze(text), note, true)
	}
}

// put writes a line at the current indentation.
func (f *formatter) put(text, note string, open bool) {
	f.write(strings.Repeat(indent, min(f.depth, maxDepth))+text, note)
	f.open = open
}

func (f *formatter) write(text, note string) {
	if f.empty && f.some && !strings.HasSuffix(f.last, "{") {
		f.end()
		f.out.WriteByte('\n')
	} else {
		f.end()
	}

	f.empty = false
	f.open = false
	f.last = text
	f.note = note
	f.some = true
}

// end flushes the last line, which is buffered because a "{" may still be appended to it.
func (f *formatter) end() {
	if !f.some || f.full() {
		return
	}

	f.out.WriteString(f.last)
	if f.note != "" {
		f.out.WriteString(" " + f.note)
	}

	f.out.WriteByte('\n')
}

// cutAtBraces splits a line into its statements and braces.
func cutAtBraces(code string) []string {
	var parts []string
	add := func(text string) {
		text = strings.TrimSpace(text)
		if text != "" {
			parts = append(parts, text)
		}
	}

	begin := 0
	scanBraces(code, func(i int) {
		add(code[begin:i])
		add(code[i : i+1])
		begin = i + 1
	})

	add(code[begin:])
	return parts
}

// squeeze collapses each run of blanks outside of quotes into one space.
func squeeze(text string) string {
	var out strings.Builder
	var quote byte
	blank := false
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '\\' && i+1 < len(text) && quote != 0:
			out.WriteByte(c)
			i++
			c = text[i]
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == ' ' || c == '\t' || c == '\r':
			blank = true
			continue
		}

		if blank {
			out.WriteByte(' ')
			blank = false
		}

		out.WriteByte(c)
	}

	return out.String()
}

// Write writes the statement and its block as Format would. The comment follows the opening brace,
// and more, unless it is nil, adds lines at the block's end.
func (s *Statement) Write(out *bufio.Writer, depth int, comment string, more func()) {
	margin := strings.Repeat(indent, depth)
	text := squeeze(strings.TrimSpace(s.Text))
	if !s.HasBlock {
		fmt.Fprintln(out, margin+text)
		return
	}

	fmt.Fprintln(out, margin+text+" {"+comment)
	for i := range s.Block {
		s.Block[i].Write(out, depth+1, "", nil)
	}

	if more != nil {
		more()
	}

	fmt.Fprintln(out, margin+"}")
}
