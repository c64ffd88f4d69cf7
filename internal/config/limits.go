package config

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/text/input"
)

// Limits for a configuration with all of its includes. They admit the largest table that the data path can hold, and keep
// a file that is no configuration from filling the memory. docs/limits.md lists them.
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
	return fmt.Errorf("%s:%d: the configuration becomes too large here: expected at most %d %s", r.at.File, r.at.Line, limit, what)
}

// spend counts a line, or a step in its expansion, and returns an error once a limit is exceeded.
func (r *reader) spend(line string) error {
	r.steps, r.expanded = r.steps+1, r.expanded+len(line)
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
	return r.tally.err(r.findings)
}

// A tally bounds a list of findings while it grows.
type tally struct{ errors, remarks int }

// add appends f to findings with its texts clipped, unless the list is full.
func (t *tally) add(findings []Finding, f Finding) []Finding {
	if f.Severity == Error || f.Missing {
		if t.errors++; t.errors > maxErrors {
			return findings
		}
	} else if t.remarks++; t.remarks > maxRemarks {
		return findings
	}
	f.Keyword, f.Reason = input.Clip(f.Keyword), input.Clip(f.Reason)
	return append(findings, f)
}

// err returns an error if there are more errors than any configuration has. It quotes the last one, which names the file
// that is to blame.
func (t *tally) err(findings []Finding) error {
	if t.errors <= maxErrors {
		return nil
	}
	return fmt.Errorf("%v; that makes more than %d errors: expected a configuration", findings[len(findings)-1], maxErrors)
}

// Shown returns the findings to show, in their order and with long texts clipped. If there are more than MaxShown, it
// keeps the worst, and adds one that counts the others.
func Shown(findings []Finding) []Finding {
	var room [4]int // by rank
	for _, f := range findings {
		room[f.rank()]++
	}
	for rank, left := len(room)-1, MaxShown; rank >= 0; rank-- {
		room[rank] = min(room[rank], left)
		left -= room[rank]
	}
	var shown []Finding
	var rest Finding
	for _, f := range findings {
		if room[f.rank()]--; room[f.rank()] >= 0 {
			f.Keyword, f.Reason = input.Clip(f.Keyword), input.Clip(f.Reason)
			shown = append(shown, f)
		} else if rest.Reason == "" || f.rank() > rest.rank() {
			reason := fmt.Sprintf("at least %d more findings are not shown: fix the others first", len(findings)-MaxShown)
			rest = Finding{At: f.At, Severity: f.Severity, Advice: f.Advice, Reason: reason}
		}
	}
	if rest.Reason != "" {
		shown = append(shown, rest)
	}
	return shown
}

// rank orders findings from 0 to 3: notes, advice, other warnings, errors.
func (f Finding) rank() int {
	if f.Severity == Note || f.Advice {
		return int(f.Severity)
	}
	return int(f.Severity) + 1
}
