package syntax

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

// A sourceLine is a line of a file as it was written, or all lines of a multi-line definition.
type sourceLine struct {
	number int
	text   string // with its line end
	code   string // without comment and surrounding blanks
	braces string // the braces that open and close blocks, in order
}

func sourceLines(text string) (all []sourceLine) {
	continues := false
	number := 0
	for line := range strings.Lines(input.LineEnds(text)) {
		number++

		if continues {
			last := &all[len(all)-1]
			last.text += line
			last.code = last.code + "\n" + strings.TrimSpace(line)
			continues = Continues(line)
			continue
		}

		l := sourceLine{number: number, text: line, code: strings.TrimSpace(decomment(line))}
		_, continues = beginsDefinition(line)

		if _, _, defines := cutDefinition(l.unconditional()); !defines {
			scanBraces(l.code, func(i int) { l.braces += l.code[i : i+1] })
		}

		all = append(all, l)
	}

	return all
}

// unconditional returns the line's code without its "@ID" conditions.
func (l *sourceLine) unconditional() string {
	code := l.code
	for strings.HasPrefix(code, "@") {
		_, code = cutWord(code)
	}
	return code
}

// isFor reports whether the host with this ID reads the line.
func (l *sourceLine) isFor(id string) bool {
	for code := l.code; strings.HasPrefix(code, "@"); {
		var named string
		named, code = cutWord(code[1:])
		if named, not := strings.CutPrefix(named, "^"); (named == id) == not {
			return false
		}
	}

	return true
}

func (l *sourceLine) margin() string {
	return l.text[:len(l.text)-len(strings.TrimLeft(l.text, " \t"))]
}

// column returns the width of the line's indentation.
func (l *sourceLine) column() int { return len(strings.ReplaceAll(l.margin(), "\t", "        ")) }

func (l *sourceLine) depth() int {
	return strings.Count(l.braces, "{") - strings.Count(l.braces, "}")
}

// HostID returns the ID that "@ID" conditions compare with: option (-i), or else the first label of the host name.
func HostID(option string) string {
	return (&reader{options: Options{ID: option}}).configID()
}

// maxBalancedLines bounds the memory of Unbalanced. A longer text keeps the parser's own finding.
const maxBalancedLines = 200_000

// Unbalanced returns an error finding if the braces in the text of one file don't pair up for the host with this ID,
// or nil. It expands no variable and opens no include. The parser notices a missing } only at the end of the file, and
// blames the outermost block; Unbalanced goes by the indentation to name the block that lacks it.
func Unbalanced(file, text, id string) *Finding {
	if strings.Count(input.LineEnds(text), "\n") > maxBalancedLines {
		return nil
	}

	var open []sourceLine
	var suspect *sourceLine
	var previous sourceLine
	for _, l := range sourceLines(text) {
		if l.code == "" || !l.isFor(id) {
			continue
		}

		if n := len(open); n > 0 && suspect == nil && l.leaves(&open[n-1]) {
			suspect = new(open[n-1])
		}

		for _, brace := range l.braces {
			switch {
			case len(open) > maxDepth: // the parser names this limit
				return nil
			case brace == '{' && l.code[0] == '{':
				open = append(open, previous)
			case brace == '{':
				open = append(open, l)
			case len(open) == 0:
				return &Finding{
					At:       Position{file, l.number},
					Severity: Error,
					Reason:   "} closes no block: remove it, or add the missing { above",
				}
			default:
				n := len(open) - 1
				if suspect != nil && open[n].number == suspect.number && open[n].column() == l.column() {
					suspect = nil // only its content is badly indented
				}
				open = open[:len(open)-1]
			}
		}

		previous = l
	}

	if len(open) == 0 {
		return nil
	}
	if suspect == nil {
		suspect = &open[len(open)-1]
	}

	keyword, _ := cutWord(strings.ReplaceAll(suspect.unconditional(), "{", " "))
	return &Finding{
		At:       Position{file, suspect.number},
		Severity: Error,
		Keyword:  keyword,
		Reason:   "its block is not closed: add the missing }",
	}
}

// leaves reports whether the line is indented as if the block that opener begins had ended before it.
func (l *sourceLine) leaves(opener *sourceLine) bool {
	switch l.code[0] {
	case '@': // conditions often stand in the first column
		return false
	case '}':
		return l.column() < opener.column()
	}

	return l.column() <= opener.column()
}
