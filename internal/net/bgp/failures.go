package bgp

import (
	"context"
	"log/slog"
	"strings"
)

// failures is the log handler of a session's speaker. GoBGP reports only in its log why it can't
// connect. The handler takes that as the session's reason, and discards the rest.
type failures struct{ session *Session }

func (failures) Enabled(context.Context, slog.Level) bool { return true }
func (f failures) WithAttrs([]slog.Attr) slog.Handler     { return f }
func (f failures) WithGroup(string) slog.Handler          { return f }

func (f failures) Handle(_ context.Context, r slog.Record) error { //nolint:gocritic // the interface takes a value
	s := f.session
	reason := ""
	switch r.Message {
	case "failed to connect":
		reason = s.settings.explainDial(valueOf(&r, "Error"))

	case "outgoing connection IO error":
		reason = "the router closes the connection: it may not know this director"

	case "sent notification": // RFC 4271, Section 4.5
		code := valueOf(&r, "Code")
		subcode := valueOf(&r, "Subcode")
		switch {
		case code == "2" && subcode == "2":
			reason = "the router has another AS number"
		case code == "2":
			reason = "the router's OPEN message has error " + subcode
		case code == "5": // it has answered our OPEN with a notification
			reason = refused
		}
	}

	if reason != "" {
		s.mu.Lock()
		s.state.Reason = reason
		s.mu.Unlock()
		s.changed()
	}

	return nil
}

const refused = "the router refuses the session: it may expect another local_as"

func valueOf(r *slog.Record, key string) (value string) {
	for a := range r.Attrs {
		if a.Key == key {
			value = a.Value.String()
		}
	}
	return value
}

// explainDial shortens the error of a TCP connection to its last part. A wrong MD5 password shows only as silence.
func (s *Settings) explainDial(text string) string {
	text = strings.TrimSpace(text[strings.LastIndex(text, ":")+1:])
	switch {
	case text != "i/o timeout":
		return text
	case s.Password != "":
		return "the router does not answer, or has another password"
	}

	return "the router does not answer, or expects a password"
}

var explanations = strings.NewReplacer(
	"read-failed", "the router closed the connection", "write-failed", "the connection broke",
	"hold-timer-expired", "the hold time expired", "graceful-restart", "the connection broke",
	"bad-peer-as", "the router has another AS number", "invalid-msg", refused,
	"notification-received", "the router sent", "notification-sent", "we sent",
)

// explain puts GoBGP's reason for the end of a session into words.
func explain(reason string) string { return explanations.Replace(reason) }
