package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"
)

// newLogger logs for people on a terminal or with -l, and JSON elsewhere.
func newLogger(env *environment, f *directorFlags) *slog.Logger {
	level := slog.LevelInfo
	if f.detail {
		level = slog.LevelDebug
	}
	out := env.stderr
	file, ok := out.(*os.File)
	if f.console || (ok && isTerminal(int(file.Fd()))) {
		return slog.New(&consoleHandler{printer: newPrinterFor(env, out), level: level})
	}
	return slog.New(slog.NewJSONHandler(out, &slog.HandlerOptions{Level: level}))
}

// A consoleHandler writes one line for each record: time, message, and the values that the message does not hold.
type consoleHandler struct {
	printer *printer
	level   slog.Level
}

func (h *consoleHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.level }

func (h *consoleHandler) WithAttrs([]slog.Attr) slog.Handler { return h }

func (h *consoleHandler) WithGroup(string) slog.Handler { return h }

func (h *consoleHandler) Handle(_ context.Context, r slog.Record) error {
	var rest strings.Builder
	message, reason := r.Message, ""
	r.Attrs(func(a slog.Attr) bool {
		switch text := a.Value.String(); {
		case slices.Contains([]string{"event", "state", "by", "from"}, a.Key) || strings.Contains(r.Message, text):
		case a.Key == "reason" || a.Key == "error":
			message, reason = withReason(r.Message, text)
		default:
			fmt.Fprintf(&rest, " %s=%s", a.Key, text)
		}
		return true
	})
	s := plain
	switch {
	case r.Level >= slog.LevelError:
		s = red
	case r.Level >= slog.LevelWarn:
		s = yellow
	}
	return h.printer.printf("%s %s%s\n", h.printer.in(faint, r.Time.Format(time.DateTime)), h.printer.in(s, message), rest.String()+reason)
}

func newPrinterFor(env *environment, w io.Writer) *printer {
	return newPrinter(&environment{stdout: w, getenv: env.getenv})
}
