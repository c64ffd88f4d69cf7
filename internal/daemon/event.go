package daemon

import (
	"context"
	"log/slog"
	"strings"
	"time"
	"unicode"
)

// An Event is something that happened, as it is logged, kept and told.
type Event struct {
	Seq     uint64     `json:"seq"` // 1 for the first since the daemon began
	Time    time.Time  `json:"time"`
	Part    string     `json:"part"`              // that tells it; the daemon fills it in
	State   string     `json:"state"`             // one word in capitals: HEALED, FAILED, DONE
	Subject string     `json:"subject,omitempty"` // what it is about: a tree, a server, a backup
	Message string     `json:"message"`           // a sentence without its full stop
	Level   slog.Level `json:"level"`             // INFO, WARN or ERROR
}

// Text is the event in one line, without what a terminal would obey.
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

// levelTold is the least level that the notify program hears of.
const levelTold = slog.LevelWarn

// journalLength is how many events are kept for those who ask later.
const journalLength = 1024

// tell gives an event to everybody who is to know of it.
func (d *Daemon) tell(part string, e Event) {
	e.Part = part
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	d.journal.add(func(seq uint64) Event { e.Seq = seq; return e })
	attributes := []any{"part", part, "state", e.State}
	if e.Subject != "" {
		attributes = append(attributes, "subject", e.Subject)
	}
	d.options.Log.Log(context.Background(), e.Level, e.Message, attributes...)
}

// Events gives what has happened after the event numbered seq; with wait, once there is something or ctx ends.
func (d *Daemon) Events(ctx context.Context, seq uint64, wait bool) []Event {
	return d.journal.read(ctx, seq, wait)
}
