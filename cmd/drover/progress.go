package main

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/text/progress"
)

// logEvery is how often progress is printed if stderr is not a terminal. Shorter jobs print none there.
const logEvery = 10 * time.Second

// A progressLine shows a long job's progress on stderr. A terminal gets one line that is redrawn; anything else gets a
// line every logEvery.
type progressLine struct {
	w        io.Writer
	terminal bool
	written  time.Time
}

func newProgressLine(env *environment) *progressLine {
	file, ok := env.stderr.(*os.File)
	return &progressLine{w: env.stderr, terminal: ok && env.getenv("TERM") != "dumb" && isTerminal(int(file.Fd())), written: time.Now()}
}

// show prints a progress report. It is the callback for progress.NewMeter and control.Client.Follow.
func (l *progressLine) show(r progress.Report) { l.showText(progressText(r)) }

func (l *progressLine) showText(text string) {
	switch {
	case l.terminal:
		fmt.Fprintf(l.w, "\r%.79s\x1b[K", text)
	case time.Since(l.written) >= logEvery:
		l.written = time.Now()
		fmt.Fprintln(l.w, text)
	}
}

// printf prints a text that stays. If stderr is not a terminal, the next report waits for logEvery.
func (l *progressLine) printf(format string, args ...any) {
	l.written = time.Now()
	fmt.Fprintf(l.w, format, args...)
}

// clear erases the progress line. Call it before printing the result.
func (l *progressLine) clear() {
	if l.terminal {
		fmt.Fprint(l.w, "\r\x1b[K")
	}
}

// progressText formats a report as "unpacking: 1.5 GiB of 6 GiB (25%), 3 min 12 s left".
func progressText(r progress.Report) string {
	amount, unit := countText, " "+r.Unit
	if r.Unit == progress.Bytes {
		amount, unit = bytesText, ""
	}
	text := r.Step
	switch {
	case r.Total > 0 && r.Done <= r.Total:
		text += fmt.Sprintf(": %s of %s%s (%d%%)", amount(uint64(r.Done)), amount(uint64(r.Total)), unit, 100*r.Done/r.Total)
	case r.Done > 0:
		text += ": " + amount(uint64(r.Done)) + unit
	}
	if r.Left >= 1 {
		text += ", " + tookText(time.Duration(r.Left)*time.Second) + " left"
	}
	return text
}

// tookText formats a job's duration: "40 ms", "4.2 s", "3 min 12 s", "2 h 5 min".
func tookText(d time.Duration) string {
	switch seconds := int(d.Round(time.Second).Seconds()); {
	case d < time.Second:
		return fmt.Sprintf("%d ms", max(d, 0).Milliseconds())
	case seconds < 10:
		return fmt.Sprintf("%.2g s", d.Seconds())
	case seconds < 60:
		return fmt.Sprintf("%d s", seconds)
	case seconds < 3600:
		return fmt.Sprintf("%d min %d s", seconds/60, seconds%60)
	default:
		return fmt.Sprintf("%d h %d min", seconds/3600, seconds%3600/60)
	}
}
