package backupcmd

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon"
)

// A backupReport collects the output of a backup command.
type backupReport struct {
	printer *ui.Printer
	text    bytes.Buffer
	failed  bool // the exit status is 1
}

func newBackupReport(env *ui.Env) *backupReport {
	r := &backupReport{printer: ui.NewPrinter(env)}
	r.printer.Out = &r.text
	return r
}

// oneLine makes a text safe to print on one line: line breaks become "; ", and other control characters become "?".
func oneLine(text string) string {
	return daemon.Event{Message: strings.ReplaceAll(text, "\n", "; ")}.Text()
}

// line writes a line, and wraps it between words.
func (r *backupReport) line(s ui.Style, format string, values ...any) {
	_ = r.printer.Paragraph(s, oneLine(fmt.Sprintf(format, values...)), "    ") // writing to a buffer can't fail
}

func (r *backupReport) table(rows [][]ui.Cell) { _ = r.printer.Table(rows) } // writing to a buffer can't fail

func (r *backupReport) remarks(notes, problems []string) {
	for _, note := range notes {
		r.line(ui.Yellow, "note: %s", note)
	}

	for _, problem := range problems {
		r.failed = true
		r.line(ui.Red, "error: %s", problem)
	}
}

func (r *backupReport) lacks(reasons []string) {
	for _, reason := range reasons {
		r.line(ui.Yellow, "incomplete: %s", reason)
	}
}

func (r *backupReport) compared(c backup.Compared) {
	if c.Files > 0 {
		r.line(ui.Plain, "  compared: %s, %s", human.Count(c.Files, "file"), human.Bytes(uint64(c.Bytes)))
	}
	if c.Tables > 0 {
		r.line(ui.Plain, "  compared: %s, %s", human.Count(c.Tables, "table"), human.Count(int(c.Rows), "row"))
	}
}

func elapsed(seconds float64) string {
	return human.Elapsed(time.Duration(seconds * float64(time.Second)))
}

// dayName returns "today", the weekday if that is unambiguous, or the date.
func dayName(t, now time.Time) string {
	t = t.In(now.Location())
	switch {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return "today"
	case now.Sub(t).Abs() < 7*24*time.Hour && t.Weekday() != now.Weekday():
		return t.Weekday().String()
	}

	return t.Format(time.DateOnly)
}
