package verdict

import (
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// turnTime is how long a director waits for each one that sends before it.
	turnTime = 8 * time.Second
	// returnTime is how long after its end an incident that comes again counts as returned.
	returnTime = 30 * time.Minute
)

// incidents turns successive snapshots into the messages for people: one when an incident has
// lasted, one if it gets worse, and one when it has stayed away.
type incidents struct {
	open     []*incident
	resolved []*incident // within returnTime
	count    int
	at       time.Time // of the last snapshot
	takeover time.Time // of the last one that was noted
}

// update returns the messages that a snapshot with these problems makes due. deploying means that
// deploy is at work on this machine.
func (all *incidents) update(s *status.Snapshot, problems []status.Problem, deploying bool) (events []status.Event) {
	passed := min(s.At.Sub(all.at), longestInterval)
	if all.at.IsZero() {
		passed = 0
	}

	all.at = s.At
	all.resolved = slices.DeleteFunc(all.resolved, func(in *incident) bool { return s.At.Sub(in.seenAt) > returnTime })
	all.sort(s, problems, deploying)

	for _, in := range slices.Clone(all.open) {
		all.splitOff(in, s.At)
	}

	for _, in := range slices.Clone(all.open) {
		events = append(events, all.advance(s, in, passed)...)
	}

	return append(events, all.noteTakeover(s)...)
}

// sort assigns each warning and each critical problem to an incident.
func (all *incidents) sort(s *status.Snapshot, problems []status.Problem, deploying bool) {
	work := plannedWorkOf(s, deploying)
	machines := machineNames(s)
	fresh := map[problemKey]*finding{}
	var order []problemKey

	for i := range problems {
		p := &problems[i]
		if p.Level == status.Notice || p.Values["reason"] == notChecked && s.At.Sub(p.Since) < firstCheckTimeout {
			continue
		}

		key := keyOf(p)
		key.director = "" // a failover moves a problem to the other director
		f := &finding{Problem: *p, subjects: subjectsOf(p, machines), planned: work.explains(p, problems), seenAt: s.At}
		if in := all.holderOf(key); in != nil {
			f.untold = in.findings[key].untold
			in.findings[key] = f
		} else if fresh[key] == nil {
			fresh[key] = f
			order = append(order, key)
		}
	}

	// The known problems came first, so that a new one can tell which of them have gone.
	for _, key := range order {
		all.place(key, fresh[key])
	}
}

func (all *incidents) holderOf(key problemKey) *incident {
	for _, in := range all.open {
		if in.findings[key] != nil {
			return in
		}
	}
	return nil
}

// place adds a new finding to the oldest incident that takes it, or to a new one. Others that take it have the same
// cause, so they join that incident, unless people know of them already.
func (all *incidents) place(key problemKey, f *finding) {
	var home *incident
	all.open = slices.DeleteFunc(all.open, func(in *incident) (absorbed bool) {
		switch {
		case !in.takes(f):
		case home == nil:
			home = in
		case in.told == "" && home.told == "":
			home.absorb(in)
			return true
		}

		return false
	})

	if home == nil {
		home = all.begin(f.seenAt)
	}

	f.untold = home.isNews(f)
	home.findings[key] = f

	had := func(in *incident) bool { return in.findings[key] != nil }
	home.returned = home.returned || slices.ContainsFunc(all.resolved, had)
	all.resolved = slices.DeleteFunc(all.resolved, had)
}

func (all *incidents) begin(now time.Time) *incident {
	all.count++
	in := &incident{id: fmt.Sprintf("%d-%d", now.Unix(), all.count), since: now, findings: map[problemKey]*finding{}}
	all.open = append(all.open, in)
	return in
}

// splitOff makes a new incident of the problems that have outlasted all that people know of.
func (all *incidents) splitOff(in *incident, now time.Time) {
	untold := in.takeUntold(now)
	if untold == nil {
		return
	}

	for _, f := range untold {
		f.untold = false
	}

	// They have lasted, so their message leaves together with the one that resolves the others.
	next := all.begin(now)
	next.findings = untold
	next.critical = criticalWait
	next.unplanned = warningWait
}

// advance returns the message that is due about an incident, if any.
func (all *incidents) advance(s *status.Snapshot, in *incident, passed time.Duration) []status.Event {
	level := in.age(s.At, passed)
	if in.told != "" && in.isHidden(s) {
		in.keepAlive(s.At)
	}

	in.forget()
	over := s.At.Sub(in.seenAt) >= in.quietTime()
	if over && in.told == "" {
		all.close(in)
		return nil
	}
	if !over && !level.IsWorseThan(in.told) {
		in.dueSince = time.Time{}
		return nil
	}

	if in.dueSince.IsZero() {
		in.dueSince = s.At
	}

	news := status.Told{Problems: in.names(), Level: level, Resolved: over}
	toldByPeer := peerHasTold(s, news)
	if !toldByPeer && s.At.Sub(in.dueSince) < turnOf(s) {
		return nil
	}

	e := in.tell(level, over, s.At)
	if over {
		all.close(in)
		all.resolved = append(all.resolved, in)
	}
	if toldByPeer {
		return nil
	}

	return []status.Event{e}
}

func (all *incidents) close(in *incident) {
	all.open = slices.DeleteFunc(all.open, func(other *incident) bool { return other == in })
}

// told returns what people know, for the other directors.
func (all *incidents) told() (list []status.Told) {
	for _, in := range all.open {
		if in.told != "" {
			list = append(list, status.Told{Problems: in.names(), Level: in.told})
		}
	}

	for _, in := range all.resolved {
		list = append(list, status.Told{Problems: in.names(), Level: in.told, Resolved: true})
	}

	return list
}

// colleagues returns the alerts of the directors that answer, and that send to the same receivers.
func colleagues(s *status.Snapshot) (list []*status.Alerts) {
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.State == status.Answers && p.Alerts != nil && slices.Equal(p.Alerts.Receivers, s.Alerts.Receivers) {
			list = append(list, p.Alerts)
		}
	}

	return list
}

// turnOf returns how long this director leaves a message to the others.
func turnOf(s *status.Snapshot) (wait time.Duration) {
	for _, theirs := range colleagues(s) {
		if theirs.Started.Before(s.Started) {
			wait += turnTime
		}
	}
	return min(wait, 2*turnTime)
}

// peerHasTold reports whether another director has delivered the same news, or worse.
func peerHasTold(s *status.Snapshot, news status.Told) bool {
	covers := func(told status.Told) bool {
		shared := slices.ContainsFunc(told.Problems, func(name string) bool { return slices.Contains(news.Problems, name) })
		return shared && told.Resolved == news.Resolved && !news.Level.IsWorseThan(told.Level)
	}

	return slices.ContainsFunc(colleagues(s), func(theirs *status.Alerts) bool {
		return theirs.Waiting == 0 && slices.ContainsFunc(theirs.Told, covers)
	})
}
