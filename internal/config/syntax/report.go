package syntax

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/text/input"
)

// A Report collects findings, and bounds their number.
type Report struct {
	Findings []Finding

	errors, remarks int // how many were added, the dropped ones too
}

// Add appends f with its texts clipped, unless the report is full.
func (r *Report) Add(f Finding) {
	if f.Severity == Error || f.Missing {
		r.errors++
		if r.errors > maxErrors {
			return
		}
	} else {
		r.remarks++
		if r.remarks > maxRemarks {
			return
		}
	}

	f.Keyword = input.Clip(f.Keyword)
	f.Reason = input.Clip(f.Reason)
	r.Findings = append(r.Findings, f)
}

// Errorf reports an error in a statement.
func (r *Report) Errorf(s *Statement, format string, args ...any) {
	r.ErrorAt(s.At, s.Keyword(), format, args...)
}

// ErrorAt reports an error in a line whose statement is no longer at hand.
func (r *Report) ErrorAt(at Position, keyword, format string, args ...any) {
	r.Add(Finding{At: at, Severity: Error, Keyword: keyword, Reason: fmt.Sprintf(format, args...)})
}

// Warn reports a warning, where keepalived would give one.
func (r *Report) Warn(at Position, keyword, format string, args ...any) {
	r.Add(Finding{At: at, Severity: Warning, Keyword: keyword, Reason: fmt.Sprintf(format, args...)})
}

// Errors returns how many errors were added.
func (r *Report) Errors() int { return r.errors }

// Err returns an error if there are more errors than any configuration has. It quotes the last one,
// which names the file that is to blame.
func (r *Report) Err() error {
	if r.errors <= maxErrors {
		return nil
	}
	return fmt.Errorf("%v; that makes more than %d errors: expected a configuration",
		r.Findings[len(r.Findings)-1], maxErrors)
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
		room[f.rank()]--
		if room[f.rank()] >= 0 {
			f.Keyword = input.Clip(f.Keyword)
			f.Reason = input.Clip(f.Reason)
			shown = append(shown, f)
		} else if rest.Reason == "" || f.rank() > rest.rank() {
			reason := fmt.Sprintf("at least %d more findings are not shown: fix the others first",
				len(findings)-MaxShown)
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
