package parse

import (
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Int returns a read function that stores an integer from low to high.
func Int[B Builder](low, high int, at func(B) *int) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if n, ok := b.parser().Number(s, low, high); ok {
			*at(b) = n
		}
	}
}

// OptionalInt returns a read function that stores an integer from low to high. It stores a pointer,
// so that unset differs from zero.
func OptionalInt[B Builder](low, high int, at func(B) **int) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if n, ok := b.parser().Number(s, low, high); ok {
			*at(b) = &n
		}
	}
}

// Flag returns a read function for a keyword without a value, whose presence switches an option on.
func Flag[B Builder](at func(B) *bool) func(B, *syntax.Statement) {
	return func(b B, _ *syntax.Statement) { *at(b) = true }
}

// Bool returns a read function that stores on or off.
func Bool[B Builder](at func(B) *bool) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if value, ok := b.parser().Boolean(s); ok {
			*at(b) = value
		}
	}
}

// OptionalBool is Bool for a setting that is nil unless the file has it.
func OptionalBool[B Builder](at func(B) **bool) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if value, ok := b.parser().Boolean(s); ok {
			*at(b) = &value
		}
	}
}

// Duration returns a read function that stores a time in seconds, from least to most.
func Duration[B Builder](least, most time.Duration, at func(B) *time.Duration) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if d, ok := b.parser().Timer(s, least, most); ok {
			*at(b) = d
		}
	}
}

// OptionalDuration is Duration for a setting that is nil unless the file has it.
func OptionalDuration[B Builder](least, most time.Duration, at func(B) **time.Duration) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if d, ok := b.parser().Timer(s, least, most); ok {
			*at(b) = &d
		}
	}
}

// Program returns a read function that stores a script. The first script whose user exists counts.
func Program[B Builder](at func(B) **syntax.Script) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		script := b.parser().Script(s)
		switch {
		case script == nil:
		case *at(b) != nil:
			b.parser().Errorf(s, "it is already set: this one is ignored")
		case b.parser().UserExists(s, script.User, script.Group):
			*at(b) = script
		}
	}
}

// Text returns a read function that stores the first value, unless it is empty.
func Text[B Builder](at func(B) *string) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if text := b.parser().Text(s); text != "" {
			*at(b) = text
		}
	}
}

// Path returns a read function that stores one absolute path.
func Path[B Builder](at func(B) *string) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		if len(s.Values()) != 1 || !filepath.IsAbs(s.Words[1]) {
			b.parser().Errorf(s, "expected one absolute path")
			return
		}
		*at(b) = s.Words[1]
	}
}
