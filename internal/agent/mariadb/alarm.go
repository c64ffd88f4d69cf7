package mariadb

import (
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon"
)

// alarmAfter is how long a problem must last before it raises an event, so that a switchover or a quick restart raises
// none.
const alarmAfter = 3 * time.Second

// alarms emits one event when a problem has lasted for alarmAfter, and another when it ends. It also reports a new
// primary.
type alarms struct {
	emit    func(daemon.Event)
	open    map[alarmKey]alarm
	primary string
}

type alarmKey struct{ server, kind string }

type alarm struct {
	since    time.Time
	reported string
}

func (a *alarms) update(now time.Time, s *Status) {
	open := map[alarmKey]alarm{}
	for _, p := range s.Problems {
		key := alarmKey{p.Server, p.Kind}
		state, known := a.open[key]
		if !known {
			state.since = now
		}

		if state.reported == "" && now.Sub(state.since) >= alarmAfter {
			state.reported = p.Text
			a.emit(daemon.Event{
				State:   p.Kind,
				Subject: p.Server,
				Level:   slog.LevelError,
				Message: p.Text + "; " + p.Cure,
			})
		}

		open[key] = state
	}

	for key, state := range a.open {
		if _, still := open[key]; !still && state.reported != "" {
			a.emit(daemon.Event{
				State:   "RESOLVED",
				Subject: key.server,
				Level:   slog.LevelWarn,
				Message: "resolved: " + state.reported,
			})
		}
	}

	a.open = open

	if s.Writes != WritesStopped && s.Writes != WritesUnknown && s.Primary != a.primary {
		if a.primary != "" {
			a.emit(daemon.Event{
				State:   "PRIMARY",
				Subject: s.Primary,
				Level:   slog.LevelWarn,
				Message: s.Primary + " has replaced " + a.primary + " as the primary",
			})
		}

		a.primary = s.Primary
	}
}
