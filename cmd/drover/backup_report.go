package main

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// A backupReport collects the output of a backup command.
type backupReport struct {
	printer *printer
	text    bytes.Buffer
	failed  bool // the exit status is 1
}

func newBackupReport(env *environment) *backupReport {
	r := &backupReport{printer: newPrinter(env)}
	r.printer.w = &r.text
	return r
}

// backupText makes a text safe to print on one line: line breaks become "; ", and other control characters become "?".
func backupText(text string) string {
	return daemon.Event{Message: strings.ReplaceAll(text, "\n", "; ")}.Text()
}

// line writes a line, and wraps it between words.
func (r *backupReport) line(s style, format string, values ...any) {
	_ = r.printer.paragraph(s, backupText(fmt.Sprintf(format, values...)), "    ") // writing to a buffer can't fail
}

func (r *backupReport) table(rows [][]cell) { _ = r.printer.table(rows) } // writing to a buffer can't fail

func (r *backupReport) remarks(notes, problems []string) {
	for _, note := range notes {
		r.line(yellow, "note: %s", note)
	}
	for _, problem := range problems {
		r.failed = true
		r.line(red, "error: %s", problem)
	}
}

func (r *backupReport) lacks(reasons []string) {
	for _, reason := range reasons {
		r.line(yellow, "incomplete: %s", reason)
	}
}

func (r *backupReport) compared(c backup.Compared) {
	if c.Files > 0 {
		r.line(plain, "  compared: %s, %s", plural(c.Files, "file"), bytesText(uint64(c.Bytes)))
	}
	if c.Tables > 0 {
		r.line(plain, "  compared: %s, %s", plural(c.Tables, "table"), plural(int(c.Rows), "row"))
	}
}

func backupTook(seconds float64) string {
	return tookText(time.Duration(seconds * float64(time.Second)))
}

func backupTime(t time.Time) string { return walltime.Format(t) }

// backupDay returns "today", the weekday if that is unambiguous, or the date.
func backupDay(t, now time.Time) string {
	switch t = t.In(now.Location()); {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return "today"
	case now.Sub(t).Abs() < 7*24*time.Hour && t.Weekday() != now.Weekday():
		return t.Weekday().String()
	}
	return t.Format(time.DateOnly)
}
