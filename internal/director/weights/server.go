package weights

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// restoredAfter is how long a server has its full weight before an event says so. A server that is
// slow now and then causes one pair of events, not one for each time.
const restoredAfter = 5 * time.Minute

// A report is a machine's load at some time. It is zero if reports don't arrive.
type report struct {
	at    time.Time
	usage *status.Usage
}

// load returns the resource that the machine is shortest of, and its load from 0 to 1. Throttling
// adds to the load, because a quota that runs out stalls requests long before the average use
// reaches it.
func (r report) load() (status.Resource, float64) {
	if r.usage == nil {
		return "", 0
	}

	resource, load := r.usage.Scarcest()
	if l := r.usage.Limit; l != nil && l.Used+l.Throttled >= load {
		return status.ResourceLimit, min(1, l.Used+l.Throttled)
	}

	return resource, load
}

// A server is the state of one real server in one virtual server.
type server struct {
	control
	report    report
	cause     *status.Overload // of the last step down; never modified
	changed   time.Time        // when its level last changed
	announced bool             // an event has said that it is lowered, and none that it is restored
}

// read stores the latest report, and returns it as the controller's input.
func (s *server) read(t status.LoadTarget, r report) reading {
	fresh := !r.at.Equal(s.report.at)
	s.report = r
	_, load := r.load()
	return reading{weight: float64(t.Weight), fixed: t.Fixed, known: r.usage != nil, fresh: fresh, load: load}
}

// update stores the controller's output, and the cause if that is a step down.
func (s *server) update(now time.Time, c control, others float64) {
	if c.level != s.level {
		s.changed = now
	}

	if c.level < s.level {
		resource, load := s.report.load()
		s.cause = &status.Overload{At: now, Resource: resource, Load: load, Others: others}
		if resource == status.ResourceLimit {
			s.cause.Group = s.report.usage.Limit.Group
		}
	}

	s.control = c
}

func percent(level int) int { return 100 * level / full }

func (s *server) weight() status.LoadWeight {
	_, load := s.report.load()
	return status.LoadWeight{Percent: percent(s.level), Reporting: s.report.usage != nil, Load: load, Cause: s.cause}
}

// events returns an event if the server has just been lowered from its full weight, or has that again.
func (s *server) events(now time.Time, t status.LoadTarget) []status.Event {
	e := status.Event{Kind: status.KindLoad, VirtualServer: t.ID.VirtualServer, RealServer: t.ID.RealServer}
	staysFull := s.report.usage == nil || t.Fixed || now.Sub(s.changed) >= restoredAfter
	switch {
	case s.level < full && !s.announced:
		e.State = "LOWERED"
		e.Level = slog.LevelWarn
		e.Reason = s.cause.String()
		e.Message = fmt.Sprintf("Lowering the weight of service %s of VS %s", e.RealServer, e.VirtualServer)
	case s.level == full && s.announced && staysFull:
		e.State = "RESTORED"
		e.Level = slog.LevelInfo
		e.Message = fmt.Sprintf("Service %s of VS %s has its full weight", e.RealServer, e.VirtualServer)
		if s.report.usage == nil {
			e.Reason = "its load reports have stopped"
		}
	default:
		return nil
	}

	s.announced = !s.announced
	return []status.Event{e}
}
