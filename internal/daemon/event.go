package daemon

import (
	"context"
	"log/slog"
	"strings"
	"time"
	"unicode"
)

// An Event is something that happened in an agent. Events are logged, listed by the API, and passed
// to the notify program.
type Event struct {
	Seq     uint64     `json:"seq"` // counts from 1 since the daemon started
	Time    time.Time  `json:"time"`
	Part    string     `json:"part"`              // the sender; the daemon fills it in
	State   string     `json:"state"`             // one word in capitals: HEALED, FAILED, DONE
	Subject string     `json:"subject,omitempty"` // what it is about: a tree, a server, a backup
	Message string     `json:"message"`           // a sentence without its full stop
	Level   slog.Level `json:"level"`             // INFO, WARN or ERROR
}

// Text returns the event as one line, without control characters.
func (e Event) Text() string {
	text := e.Message
	if e.Subject != "" && !strings.Contains(text, e.Subject) {
		text = e.Subject + ": " + text
	}

	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) || c == unicode.ReplacementChar {
			return '?'
		}
		return c
	}, text)
}

// notifyLevel is the lowest event level for which the notify program runs.
const notifyLevel = slog.LevelWarn

// journalLength is how many events an agent keeps for the API.
const journalLength = 1024

// emit stores and logs a part's event.
func (d *Daemon) emit(part string, e Event) {
	e.Part = part
	if e.Time.IsZero() {
		e.Time = time.Now()
	}

	d.journal.add(func(seq uint64) Event {
		e.Seq = seq
		return e
	})

	attributes := []any{"part", part, "state", e.State}
	if e.Subject != "" {
		attributes = append(attributes, "subject", e.Subject)
	}

	d.options.Log.Log(context.Background(), e.Level, e.Message, attributes...)
}

// Events returns the events after the one numbered seq. With wait, it blocks until there is one or ctx ends.
func (d *Daemon) Events(ctx context.Context, seq uint64, wait bool) []Event {
	return d.journal.read(ctx, seq, wait)
}
