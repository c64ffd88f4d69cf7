package discovery

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// maxEvents is how many servers get an event for the same change at once. The rest share one.
const maxEvents = 20

// changes returns an event for each server whose standing differs between two lists.
func changes(name string, was, is []Server) (events []status.Event) {
	if slices.Equal(was, is) {
		return nil
	}

	counts, summaries := map[string]int{}, map[string]int{}
	add := func(s Server, state string, level slog.Level, what string) {
		e := status.Event{Kind: status.KindFound, State: state, Level: level}
		counts[state]++
		if counts[state] <= maxEvents {
			e.By = s.By
			e.Reason = s.Refused
			e.Message = fmt.Sprintf("Server %s %s in discover %s",
				s.Title(), what, name)
			events = append(events, e)
			return
		} else if counts[state] == maxEvents+1 {
			summaries[state] = len(events)
			events = append(events, e)
		}

		events[summaries[state]].Message = fmt.Sprintf("The same for %d more in discover %s: each %s",
			counts[state]-maxEvents, name, what)
	}

	before := map[key]Server{}
	for _, s := range was {
		before[keyOf(&s)] = s
	}

	for _, s := range is {
		old, known := before[keyOf(&s)]
		delete(before, keyOf(&s))

		switch {
		case s.Refused != "" && s.Refused != old.Refused:
			add(s, "REFUSED", slog.LevelWarn, "is refused")
		case s.Refused != "":
		case leaves(s) && !leaves(old):
			add(s, "LEAVING", slog.LevelInfo, "is leaving, and keeps its open connections")
		case !known || old.Refused != "":
			add(s, "FOUND", slog.LevelInfo, "is found")
		case !s.Held.IsZero() && old.Held.IsZero():
			add(s, "HELD", slog.LevelWarn, "has left with too many others, and stays")
		case s.Away && !old.Away:
			add(s, "AWAY", slog.LevelInfo, "is away")
		case !s.Away && old.Away, s.Held.IsZero() && !old.Held.IsZero(), !leaves(s) && leaves(old):
			add(s, "BACK", slog.LevelInfo, "is back")
		}
	}

	for _, s := range was {
		if _, gone := before[keyOf(&s)]; gone {
			add(s, "REMOVED", slog.LevelInfo, "is removed")
		}
	}

	return events
}
