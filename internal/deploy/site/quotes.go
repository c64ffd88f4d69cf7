package site

import (
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// wholeWords matches a line in which each word is either quoted from its start to its end, or has no quotes. The parser
// joins the pieces of any other word, and drops the quotes between them.
var wholeWords = lazy.Compile(`^\s*(?:(?:"(?:[^"\\]|\\"|\\[^"])*"|'(?:[^'\\]|\\'|\\[^'])*'|[^\s"']+)(?:[\s\p{Zs}]+|$))*$`)

// freeText returns the row for a keyword whose value may have any character. It refuses a line from which the parser
// would silently drop some.
func freeText[T any](row keyword.Row[T]) keyword.Row[T] {
	read := row.Read
	row.Read = func(t *T, l *keyword.Line) error {
		if err := checkFreeText(l); err != nil {
			return err
		}

		return read(t, l)
	}

	return row
}

func checkFreeText(l *keyword.Line) error {
	s := l.Statement()
	if !wholeWords.MatchString(s.Text) {
		return errors.New(`the quotes inside the value would be lost: put " around all of it, and write \" inside`)
	}

	if s.CutByComment {
		return fmt.Errorf(`%c would cut the value off: put " around the value, or a blank before the comment`, s.Comment[0])
	}

	return nil
}

var escapedFormat = lazy.Compile(`^\\%[-_^]?[A-Za-z]`)

// parseCommand parses a command for sh. It refuses what works only in a crontab, or only in bash.
func parseCommand(text string) (string, error) {
	for rest, quoted := range shellPositions(text) {
		// Cron removes the backslash of \%F anywhere, but the shell only outside of quotes.
		if quoted && escapedFormat.MatchString(rest) {
			return "", errors.New(`\% is for a crontab, and the shell would keep the backslash: write % alone`)
		}
		if !quoted && strings.HasPrefix(rest, "&>") {
			return "", errors.New("sh reads &> as &, and would hide a failure: write >FILE 2>&1")
		}
	}

	return matching(`[^\x00-\x1f\x7f]+`, "a command without control characters")(text)
}

// shellPositions yields the rest of a command from each byte that no backslash escapes, and whether that byte is in quotes.
func shellPositions(command string) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		open := []byte{0} // the quotes and substitutions that have not ended
		for i := 0; i < len(command); i++ {
			c := command[i]
			inner := open[len(open)-1]
			quoted := inner == '"' || inner == '\''

			switch {
			case !yield(command[i:], quoted):
				return
			case c == inner && len(open) > 1:
				open = open[:len(open)-1]
			case inner == '\'':
			case c == '\\':
				i++
			case c == '`' || !quoted && (c == '"' || c == '\''):
				open = append(open, c)
			case strings.HasPrefix(command[i:], "$("):
				open = append(open, ')')
			}
		}
	}
}
