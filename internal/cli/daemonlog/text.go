package daemonlog

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// A consoleHandler is a slog.Handler for human readers. It writes one line for each log record: the
// time, the message, and the attribute values that the message does not already contain.
type consoleHandler struct {
	printer *ui.Printer
	level   slog.Level
	attrs   []slog.Attr // from WithAttrs, flattened
	prefix  string      // the open groups, each followed by a dot
}

func (h *consoleHandler) Enabled(_ context.Context, l slog.Level) bool { return l >= h.level }

func (h *consoleHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := *h
	with.attrs = appendFlat(slices.Clip(h.attrs), h.prefix, attrs...)
	return &with
}

func (h *consoleHandler) WithGroup(name string) slog.Handler {
	with := *h
	with.prefix = groupPrefix(h.prefix, name)
	return &with
}

func groupPrefix(prefix, name string) string {
	if name == "" {
		return prefix
	}
	return prefix + name + "."
}

// appendFlat appends attrs to flat, and replaces each group by its members with dotted keys.
func appendFlat(flat []slog.Attr, prefix string, attrs ...slog.Attr) []slog.Attr {
	for _, a := range attrs {
		switch value := a.Value.Resolve(); {
		case value.Kind() == slog.KindGroup:
			flat = appendFlat(flat, groupPrefix(prefix, a.Key), value.Group()...)
		case a.Key != "":
			flat = append(flat, slog.Attr{Key: prefix + a.Key, Value: value})
		}
	}

	return flat
}

// hiddenKeys are the attributes of events that only the JSON log shows.
var hiddenKeys = []string{"event", "state", "by", "from", "code"}

func (h *consoleHandler) Handle(_ context.Context, r slog.Record) error {
	attrs := slices.Clip(h.attrs)
	for a := range r.Attrs {
		attrs = appendFlat(attrs, h.prefix, a)
	}

	var rest strings.Builder
	message := r.Message
	reasons := ""
	for _, a := range attrs {
		switch text := a.Value.String(); {
		case slices.Contains(hiddenKeys, a.Key) || strings.Contains(r.Message, text):
		case a.Key == "reason" || a.Key == "error":
			var reason string
			message, reason = WithReason(r.Message, text)
			reasons += reason
		case strings.ContainsFunc(text, unicode.IsControl): // a client may have chosen it
			fmt.Fprintf(&rest, " %s=%q", a.Key, text)
		default:
			fmt.Fprintf(&rest, " %s=%s", a.Key, text)
		}
	}

	var stamp string
	if !r.Time.IsZero() {
		stamp = h.printer.Styled(ui.Faint, r.Time.Format(time.DateTime)) + " "
	}

	return h.printer.Printf("%s%s%s%s\n", stamp, h.printer.Styled(LevelStyle(r.Level), message), rest.String(), reasons)
}

func LevelStyle(l slog.Level) ui.Style {
	switch {
	case l >= slog.LevelError:
		return ui.Red
	case l >= slog.LevelWarn:
		return ui.Yellow
	}

	return ui.Plain
}

// WithReason returns a message and its reason, ready to be joined. It drops the full stop that ends some of
// keepalived's messages.
func WithReason(message, reason string) (string, string) {
	if reason == "" {
		return message, ""
	}
	return strings.TrimSuffix(message, "."), ": " + reason
}
