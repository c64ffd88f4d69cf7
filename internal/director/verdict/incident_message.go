package verdict

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	mostListed = 20 // problems in a message's JSON
	mostNamed  = 4  // further problems in its text
)

// tell returns the message that an incident has reached a level, or is over, and notes that people know.
func (in *incident) tell(level status.Level, over bool, now time.Time) status.Event {
	problems := in.latest()
	in.dueSince = time.Time{}
	if over {
		return in.resolvedEvent(problems)
	}

	e := raisedEvent(problems[0])
	e.Kind = status.KindIncident
	e.State = status.IncidentWorse
	if in.told == "" {
		e.State = status.IncidentOpened
		in.toldAt = now
	}

	for _, f := range in.findings {
		f.untold = false
	}

	in.returned = in.returned || in.lead.Level == status.Critical
	in.told = level
	in.lead = problems[0]
	e.Incident = in.summary(problems)

	if evidence := in.lead.Evidence; evidence != "" {
		e.Reason = evidence + "; " + e.Reason
	}
	if others := problems[1:]; len(others) > 0 {
		e.Reason += ". Also: " + headlines(others)
	}

	return e
}

// resolvedEvent repeats the headline of the last message, so that people recognize the incident.
func (in *incident) resolvedEvent(problems []status.Problem) status.Event {
	return status.Event{
		Kind:     status.KindIncident,
		State:    status.IncidentResolved,
		Message:  "Resolved: " + headline(&in.lead),
		Reason:   "it lasted " + in.seenAt.Sub(in.since).Round(time.Second).String(),
		Problem:  &in.lead,
		Incident: in.summary(problems),
	}
}

func (in *incident) summary(problems []status.Problem) *status.Incident {
	listed := problems[:min(len(problems), mostListed)]
	return &status.Incident{ID: in.id, Level: in.lead.Level, Since: in.since, Problems: listed, More: len(problems) - len(listed)}
}

func headlines(problems []status.Problem) string {
	var list []string
	for i := range problems[:min(len(problems), mostNamed)] {
		list = append(list, headline(&problems[i]))
	}

	if more := len(problems) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}

	return strings.Join(list, "; ")
}

func byHeadline(a, b status.Problem) int { return strings.Compare(a.What, b.What) } //nolint:gocritic // for SortFunc

// noteTakeover returns a message if this director has taken over from one that fell silent. Unless it polls that
// director, no problem says so: a BACKUP sends no adverts, and so looks like a dead one.
func (all *incidents) noteTakeover(s *status.Snapshot) []status.Event {
	const missedAdverts = 2 // a director that stops or yields says so, and is replaced sooner
	if len(s.Peers) > 0 {
		return nil
	}

	for i := range s.VRRP {
		r := &s.VRRP[i]
		last := r.LastAdvert
		isNew := s.At.Sub(r.Since) < gatherTime && r.Since.Sub(all.takeover) > gatherTime
		if r.State != status.StateMaster || !isNew || last == nil || last.Priority == 0 {
			continue
		}

		if silence := r.Since.Sub(last.At); silence.Seconds() < missedAdverts*r.Advert || silence > gatherTime {
			continue
		}

		all.takeover = r.Since
		return []status.Event{{
			Kind:     status.KindIncident,
			State:    status.IncidentNoted,
			Level:    slog.LevelWarn,
			Instance: r.Name,
			Message:  fmt.Sprintf("Warning: This director has taken over %s", r.Name),
			Reason:   fmt.Sprintf("the adverts of %v have stopped; check that director", last.From),
			Incident: &status.Incident{ID: fmt.Sprint(r.Since.Unix()), Level: status.Warning, Since: r.Since, Problems: []status.Problem{}},
		}}
	}

	return nil
}
