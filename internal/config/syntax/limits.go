package syntax

import "fmt"

// Limits for a configuration with all of its includes. They admit the largest table that the data
// path can hold, and keep a file that is no configuration from filling the memory. docs/limits.md
// lists them.
const (
	MaxText       = 32 << 20 // bytes in all files
	maxExpanded   = 64 << 20 // bytes, counted again after each step of expansion
	maxLines      = 2_000_000
	maxLine       = 1 << 20 // bytes
	maxStatements = 600_000
	maxWords      = 2_000_000
	maxDepth      = 64 // of blocks, of includes, and of variables in variables
	maxVariables  = 100_000
	maxListValues = 10_000 // in one ~LST
	maxIncluded   = 50_000 // different files and patterns
	maxPattern    = 4096   // bytes in the pattern of an include
	maxBraceNames = 1024   // names that the braces of one include stand for
	maxErrors     = 100_000
	maxRemarks    = 100_000 // warnings and notes; later ones are dropped

	// MaxShown is how many findings are printed, logged or sent.
	MaxShown = 500
)

// tooMany returns the error for exceeding a limit at the current line.
func (r *reader) tooMany(limit int, what string) error {
	return fmt.Errorf("%s:%d: the configuration becomes too large here: expected at most %d %s",
		r.at.File, r.at.Line, limit, what)
}

// spend counts a line, or a step in its expansion, and returns an error once a limit is exceeded.
func (r *reader) spend(line string) error {
	r.steps++
	r.expanded += len(line)
	switch {
	case len(line) > maxLine:
		return r.tooMany(maxLine>>20, "MiB in a line")
	case r.steps > maxLines:
		return r.tooMany(maxLines, "lines after expansion")
	case r.expanded > maxExpanded:
		return r.tooMany(maxExpanded>>20, "MiB after expansion")
	case max(len(r.sources), len(r.matches)) > maxIncluded:
		return r.tooMany(maxIncluded, "included files")
	case len(r.variables) > maxVariables:
		return r.tooMany(maxVariables, "variables")
	}

	return r.Err()
}
