package syntax

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// scanOutside calls visit with the index of each byte outside of quotes, and continues after the index that visit
// returns. A negative index ends the scan. It returns false if a quote is not closed.
func scanOutside(line string, visit func(i int) (next int)) (closed bool) {
	var quote byte
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && quote != 0:
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		default:
			i = visit(i)
			if i < 0 {
				return true
			}
		}
	}

	return quote == 0
}

// decomment removes a line's comment, which runs from an unquoted # or ! to the end.
func decomment(line string) string {
	if !strings.ContainsAny(line, "#!") {
		return line
	}

	end := len(line)
	scanOutside(line, func(i int) int {
		if line[i] == '#' || line[i] == '!' {
			end = i
			return -1
		}
		return i
	})

	return line[:end]
}

// splitsWord reports whether a comment's # or ! stands between two parts of an unquoted word.
func splitsWord(code, comment string) bool {
	endsInWord := code != "" && !strings.ContainsAny(code[len(code)-1:], " \t\"'{}")
	return endsInWord && len(comment) > 1 && !strings.ContainsAny(comment[1:2], " \t\r")
}

// emit splits a fully expanded line at its braces, and adds the resulting statements.
func (r *reader) emit(line string) error {
	begin := 0
	var failed error
	closed := scanBraces(line, func(i int) {
		if failed == nil {
			failed = r.statement(line[begin:i], line[i] == '{')
		}
		if failed == nil && line[i] == '}' {
			r.close(r.at)
		}

		begin = i + 1
	})

	if failed != nil {
		return failed
	}
	if !closed {
		r.warn("a quotation mark is missing: the quote ends with the line")
	}

	return r.statement(line[begin:], false)
}

// scanBraces calls brace with the index of each brace that opens or closes a block. It returns false if a quote is not
// closed.
func scanBraces(line string, brace func(i int)) (closed bool) {
	lastClosing := strings.LastIndexByte(line, '}')
	return scanOutside(line, func(i int) int {
		switch c := line[i]; {
		case c == '$' && i < lastClosing && strings.HasPrefix(line[i+1:], "{"): // a parameter that is not defined stays as it is
			return i + strings.IndexByte(line[i:], '}')
		case (c == '{' || c == '}') && isBrace(line, i):
			brace(i)
		}

		return i
	})
}

// isBrace reports whether the brace at index i delimits a block, and is not part of a word. It does if it is next to a
// blank, another brace or an end of the line.
func isBrace(line string, i int) bool {
	edge := func(c rune, size int) bool { return size == 0 || c == '{' || c == '}' || unicode.IsSpace(c) }
	return edge(utf8.DecodeLastRuneInString(line[:i])) || edge(utf8.DecodeRuneInString(line[i+1:]))
}

// statement adds a statement to the current block. If opens is true, the statement opens a block of its own.
func (r *reader) statement(text string, opens bool) error {
	if opens && len(r.blocks) > maxDepth {
		return fmt.Errorf("%s:%d: more than %d blocks are open: expected } to close them",
			r.at.File, r.at.Line, maxDepth)
	}

	words := splitWords(text)
	block := r.blocks[len(r.blocks)-1]
	if len(words) == 0 {
		if !opens {
			return nil
		}

		n := len(block.statements)
		if n == 0 || block.statements[n-1].HasBlock {
			r.Add(Finding{At: r.at, Severity: Error, Reason: "expected a keyword before {: the block is skipped"})
			r.blocks = append(r.blocks, &openBlock{statement: Statement{At: r.at, Words: []string{""}, HasBlock: true}})
			return nil
		}

		last := *block.statements[n-1]
		block.statements = block.statements[:n-1]
		last.HasBlock = true
		r.blocks = append(r.blocks, &openBlock{statement: last})

		return nil
	}

	r.statements++
	if r.statements > r.options.MaxStatements {
		return r.tooMany(r.options.MaxStatements, "statements")
	}

	r.words += len(words)
	if r.words > maxWords {
		return r.tooMany(maxWords, "words")
	}

	r.warnOfPasted(words[0], text)

	comment := r.comment
	if strings.HasPrefix(comment, "!") && strings.Contains(comment, "$") { // "!$NAME" may be meant as an exception
		comment, _ = r.substitute(comment)
		if err := r.spend(comment); err != nil {
			return err
		}
	}

	s := Statement{At: r.at, Words: words, Text: text, Comment: comment, HasBlock: opens, Conditional: r.conditional}
	s.CutByComment = r.cutsWord
	if opens {
		r.blocks = append(r.blocks, &openBlock{statement: s})
		return nil
	}

	block.statements = append(block.statements, new(s))
	return nil
}

// close ends the innermost block.
func (r *reader) close(at Position) {
	n := len(r.blocks)
	if n == 1 {
		r.Add(Finding{At: at, Severity: Error, Reason: "} closes no block: it is ignored"})
		return
	}

	closed := r.blocks[n-1]
	r.blocks = r.blocks[:n-1]

	if closed.statement.Words[0] == "" {
		return // a block without a keyword is dropped
	}

	closed.statement.Block = closed.content()
	around := r.blocks[n-2]
	around.statements = append(around.statements, new(closed.statement))
}
