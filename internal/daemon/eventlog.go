package daemon

import (
	"context"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// An EventLog logs and keeps events as a Director does, for a daemon without parts.
type EventLog struct {
	log     *slog.Logger
	journal *journal[status.Event]
}

// NewEventLog returns an empty EventLog that writes to log.
func NewEventLog(log *slog.Logger) *EventLog {
	return &EventLog{log, newJournal[status.Event](directorEvents)}
}

// Emit logs and stores an event.
func (l *EventLog) Emit(e status.Event) {
	logEvent(l.log, &e)
	e.Time = time.Now()
	l.journal.add(func(seq uint64) status.Event {
		e.Seq = seq
		return e
	})
}

// Events returns the events after the one numbered seq. With wait, it blocks until there is one or ctx ends.
func (l *EventLog) Events(ctx context.Context, seq uint64, wait bool) []status.Event {
	return l.journal.read(ctx, seq, wait)
}

func logEvent(log *slog.Logger, e *status.Event) {
	values := []any{"event", string(e.Kind), "state", e.State}
	for _, v := range [...]struct{ name, value string }{
		{"service", e.VirtualServer}, {"rs", e.RealServer}, {"instance", e.Instance}, {"reason", e.Reason}, {"by", e.By}, {"from", e.From},
	} {
		if v.value != "" {
			values = append(values, v.name, v.value)
		}
	}

	log.Log(context.Background(), e.Level, e.Message, values...)
}
