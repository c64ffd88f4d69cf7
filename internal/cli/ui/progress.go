package ui

import (
	"fmt"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// ProgressInterval is how often progress is printed if stderr is not a terminal. Shorter jobs print none there.
const ProgressInterval = 10 * time.Second

// A ProgressLine shows a long job's progress on stderr. A terminal gets one line that is redrawn; anything else gets a
// line every ProgressInterval.
type ProgressLine struct {
	w        io.Writer
	terminal bool
	written  time.Time
}

// NewProgressLine returns the progress line for a job that begins now.
func NewProgressLine(env *Env) *ProgressLine {
	return &ProgressLine{w: env.Stderr, terminal: env.CanRedraw(env.Stderr), written: time.Now()}
}

// Show prints a progress report. It is the callback for progress.NewMeter and control.Client.Follow.
func (l *ProgressLine) Show(r progress.Report) { l.ShowText(ProgressText(r)) }

// ShowText is like Show, for a job that formats its own progress.
func (l *ProgressLine) ShowText(text string) {
	switch {
	case l.terminal:
		fmt.Fprintf(l.w, "\r%.79s\x1b[K", text)
	case time.Since(l.written) >= ProgressInterval:
		l.written = time.Now()
		fmt.Fprintln(l.w, text)
	}
}

// Printf prints a text that stays. If stderr is not a terminal, the next report waits for ProgressInterval.
func (l *ProgressLine) Printf(format string, args ...any) {
	l.written = time.Now()
	fmt.Fprintf(l.w, format, args...)
}

// Clear erases the progress line. Call it before printing the result.
func (l *ProgressLine) Clear() {
	if l.terminal {
		fmt.Fprint(l.w, "\r\x1b[K")
	}
}

// ProgressText formats a report as "unpacking: 1.5 GiB of 6 GiB (25%), 3 min 12 s left".
func ProgressText(r progress.Report) string {
	amount := human.Number
	unit := " " + r.Unit
	if r.Unit == progress.Bytes {
		amount = human.Bytes
		unit = ""
	}

	text := r.Step
	switch {
	case r.Total > 0 && r.Done <= r.Total:
		text += fmt.Sprintf(": %s of %s%s (%d%%)",
			amount(uint64(r.Done)), amount(uint64(r.Total)), unit, 100*r.Done/r.Total)
	case r.Done > 0:
		text += ": " + amount(uint64(r.Done)) + unit
	}

	if r.Left >= 1 {
		text += ", " + human.Elapsed(time.Duration(r.Left)*time.Second) + " left"
	}

	return text
}
