package parse

import (
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Row returns the row of a keyword that Drover acts on. names has the keyword and its aliases, separated by spaces.
// read reports mistakes to the Parser, and must not be nil.
//
// The keyword may be repeated without a warning: keepalived takes the last line, and files rely on that.
func Row[T any](names, help string, read func(*T, *syntax.Statement)) keyword.Row[T] {
	if read == nil {
		panic("nothing reads the keyword " + names)
	}

	all := strings.Fields(names)
	return keyword.Row[T]{
		Name:    all[0],
		Aliases: all[1:],
		Help:    help,
		Repeats: true,
		Read: func(b *T, l *keyword.Line) error {
			read(b, l.Statement())
			return nil
		},
	}
}

// Once is Row for one of Drover's own keywords that gets a warning when it is given twice.
func Once[T any](names, help string, read func(*T, *syntax.Statement)) keyword.Row[T] {
	row := Row(names, help, read)
	row.Repeats = false
	return row
}

// Noted is Row for a keyword that does nothing in Drover, but whose values are still read. Its line gets why as a note.
func Noted[T any](names, why string, read func(*T, *syntax.Statement)) keyword.Row[T] {
	row := Row(names, why, read)
	row.Status = keyword.Noted
	return row
}

// Ignored is Noted for a keyword whose values and block are skipped.
func Ignored[T any](names, why string) keyword.Row[T] {
	return Noted(names, why, func(*T, *syntax.Statement) {})
}

// Refused is Ignored with an error in place of the note.
func Refused[T any](names, why string) keyword.Row[T] {
	row := Ignored[T](names, why)
	row.Status = keyword.Refused
	return row
}
