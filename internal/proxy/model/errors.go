package model

import (
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A FileError says why a file that a block names can't be used.
type FileError struct {
	At  syntax.Position // of the block
	Err error
}

// FileErrors are all such errors of a configuration. As an error, the list must not be empty.
type FileErrors []FileError

// Error returns the first five errors, one in each line.
func (list FileErrors) Error() string {
	const shown = 5
	var lines []string
	for _, e := range list[:min(len(list), shown)] {
		lines = append(lines, fmt.Sprintf("%s:%d: %v", e.At.File, e.At.Line, e.Err))
	}

	if len(list) > shown {
		lines = append(lines, `"drover proxy check" shows the other errors`)
	}

	return strings.Join(lines, "\n")
}

// Is reports whether one of the errors matches target.
func (list FileErrors) Is(target error) bool {
	for _, e := range list {
		if errors.Is(e.Err, target) {
			return true
		}
	}
	return false
}
