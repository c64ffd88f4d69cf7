package voter

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

const (
	// repeatPause is how long a message is not logged again. etcd warns about a dead peer many times a second.
	repeatPause = time.Minute
	// maxMessages bounds the different messages of that time. Raft's messages contain numbers.
	maxMessages = 30
	// notYetWritten is an error that each new member logs once. etcd tries again a few seconds later.
	notYetWritten = "failed to update storage version"
)

// newLogger returns a logger for etcd that writes to log. etcd's warnings are details there: the cluster's status says
// which voter is missing. A fatal error panics, so that Start can return it.
func newLogger(log *slog.Logger) *zap.Logger {
	return zap.New(&logCore{log: log, recent: &recent{}}, zap.WithFatalHook(zapcore.WriteThenPanic))
}

// recent has the messages that were logged since a time.
type recent struct {
	mu       sync.Mutex
	since    time.Time
	messages map[string]bool
}

func (r *recent) allow(message string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.messages == nil || now.Sub(r.since) > repeatPause {
		r.since = now
		r.messages = map[string]bool{}
	}

	if r.messages[message] || len(r.messages) >= maxMessages {
		return false
	}

	r.messages[message] = true
	return true
}

type logCore struct {
	log    *slog.Logger
	recent *recent
}

func levelOf(l zapcore.Level) slog.Level {
	switch {
	case l > zapcore.ErrorLevel:
		return slog.LevelError
	case l == zapcore.ErrorLevel:
		return slog.LevelWarn
	}

	return slog.LevelDebug
}

func (c *logCore) Enabled(l zapcore.Level) bool {
	return l >= zapcore.WarnLevel && c.log.Enabled(context.Background(), levelOf(l))
}

func (c *logCore) With(fields []zapcore.Field) zapcore.Core {
	return &logCore{c.log.With(attributes(fields)...), c.recent}
}

func (c *logCore) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Message == notYetWritten {
		return checked
	}
	if c.Enabled(e.Level) && (e.Level > zapcore.ErrorLevel || c.recent.allow(e.Message, e.Time)) {
		return checked.AddCore(e, c)
	}

	return checked
}

func (c *logCore) Write(e zapcore.Entry, fields []zapcore.Field) error {
	c.log.Log(context.Background(), levelOf(e.Level), "etcd: "+e.Message, attributes(fields)...)
	return nil
}

func (*logCore) Sync() error { return nil }

func attributes(fields []zapcore.Field) []any {
	values := zapcore.NewMapObjectEncoder()
	for _, f := range fields {
		f.AddTo(values)
	}

	var list []any
	for _, key := range slices.Sorted(maps.Keys(values.Fields)) {
		list = append(list, slog.Any(key, values.Fields[key]))
	}

	return list
}
