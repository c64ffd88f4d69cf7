package logging

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"syscall"
)

// IsJournal reports whether f is connected to systemd's journal. stream is the value of
// JOURNAL_STREAM (systemd.exec(5)). A child inherits that variable even if its output is
// redirected, so the device and inode must match.
func IsJournal(f *os.File, stream string) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stream == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}

// A JournalWriter begins each line with the syslog priority of Level, such as "<4>". The journal
// stores the priority and removes the prefix (sd-daemon(3)). Each write must consist of whole
// lines.
type JournalWriter struct {
	Out   io.Writer
	Level slog.Level
}

func (w *JournalWriter) Write(text []byte) (int, error) {
	var marked []byte
	for line := range bytes.Lines(text) {
		marked = fmt.Appendf(marked, "<%d>%s", priority(w.Level), line)
	}

	if _, err := w.Out.Write(marked); err != nil {
		return 0, err
	}

	return len(text), nil
}

// priority returns the syslog severity for a log level (RFC 5424, Section 6.2.1).
func priority(level slog.Level) int {
	switch {
	case level >= slog.LevelError:
		return 3
	case level >= slog.LevelWarn:
		return 4
	case level >= slog.LevelInfo:
		return 6
	}

	return 7
}

// NewJournalHandler returns a log handler that writes to out, and begins each line with the
// record's syslog priority for systemd's journal. The function format creates the underlying
// handler, which formats the records.
func NewJournalHandler(out io.Writer, format func(io.Writer) slog.Handler) slog.Handler {
	w := &JournalWriter{Out: out}
	return journalHandler{Handler: format(w), mu: new(sync.Mutex), writer: w}
}

type journalHandler struct {
	slog.Handler
	mu     *sync.Mutex // protects writer
	writer *JournalWriter
}

func (h journalHandler) Handle(ctx context.Context, r slog.Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.writer.Level = r.Level
	return h.Handler.Handle(ctx, r)
}

func (h journalHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

func (h journalHandler) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}
