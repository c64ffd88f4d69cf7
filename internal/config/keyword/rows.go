package keyword

import (
	"errors"
	"net/netip"
	"time"
)

// Of returns a Row that parses its value with read, and stores it in the field that at returns. For example:
// Of("listen", "ADDRESS", "...", (*Line).Address, at).
func Of[T, V any](name, values, help string, read func(*Line) (V, error), at func(*T) *V) Row[T] {
	return Row[T]{Name: name, Values: values, Help: help, Read: func(t *T, l *Line) error {
		v, err := read(l)
		if err == nil {
			*at(t) = v
		}
		return err
	}}
}

// Text returns a Row for a keyword whose value is one word.
func Text[T any](name, values, help string, at func(*T) *string) Row[T] {
	return Of(name, values, help, (*Line).Text, at)
}

// Path returns a Row for a keyword whose value is an absolute path.
func Path[T any](name, help string, at func(*T) *string) Row[T] {
	return Of(name, "PATH", help, (*Line).Path, at)
}

// Switch returns a Row for a keyword whose value is on or off.
func Switch[T any](name, help string, at func(*T) *bool) Row[T] {
	return Of(name, "[on|off]", help, (*Line).Switch, at)
}

// Duration returns a Row for a keyword whose value is a duration.
func Duration[T any](name, help string, at func(*T) *time.Duration) Row[T] {
	return Of(name, "TIME", help, (*Line).Duration, at)
}

// Address returns a Row for a keyword whose value is an IP address.
func Address[T any](name, help string, at func(*T) *netip.Addr) Row[T] {
	return Of(name, "ADDRESS", help, (*Line).Address, at)
}

// Number returns a Row for a keyword whose value is an integer from low to high.
func Number[T any](name, values, help string, low, high int, at func(*T) *int) Row[T] {
	return Of(name, values, help, func(l *Line) (int, error) { return l.Number(low, high) }, at)
}

// Texts returns a Row for a keyword that takes a list of words, on its line or in a block. Repeating the keyword
// appends to the list.
func Texts[T any](name, values, help string, at func(*T) *[]string) Row[T] {
	return Row[T]{Name: name, Values: values, Help: help, Repeats: true, Read: func(t *T, l *Line) error {
		all, err := l.Texts()
		*at(t) = append(*at(t), all...)
		return err
	}}
}

// Repeated marks a Row whose lines add up.
func Repeated[T any](r Row[T]) Row[T] {
	r.Repeats = true
	return r
}

// Block returns a Row for a keyword that opens a block of the keywords in table. begin parses the words before the
// brace, and returns the value that the block fills. end, if not nil, completes and validates that value after a block
// without errors.
func Block[T, U any](name, values, help string, table Table[U], begin func(*T, *Line) (*U, error), end func(*T, *U) error) Row[T] {
	return OptionalBlock(name, values, help, table, func(t *T, l *Line) (*U, error) {
		if !l.statement.HasBlock {
			return nil, errors.New("expected a block { ... } after it")
		}
		return begin(t, l)
	}, end)
}

// OptionalBlock returns a Row for a keyword that may be followed by a block of the keywords in table. Unlike Block, it
// accepts the keyword without braces. The callbacks begin and end work as they do for Block.
func OptionalBlock[T, U any](name, values, help string, table Table[U], begin func(*T, *Line) (*U, error), end func(*T, *U) error) Row[T] {
	return Row[T]{
		Name:   name,
		Values: values,
		Help:   help,
		Inner:  table.Entries,
		Read: func(t *T, l *Line) error {
			u, err := begin(t, l)
			if err != nil {
				return err
			}

			l.findings = table.Read(u, l.statement.Block)
			if end == nil || len(Errors(l.findings)) > 0 {
				return nil
			}

			return end(t, u)
		},
	}
}

// ReadBlock reads the line's block into a value, and reports whether it has no errors. It serves a
// Row whose table can't be passed to Block, such as one that contains itself.
func ReadBlock[U any](l *Line, table Table[U], into *U) bool {
	l.findings = append(l.findings, table.Read(into, l.statement.Block)...)
	return len(Errors(l.findings)) == 0
}
