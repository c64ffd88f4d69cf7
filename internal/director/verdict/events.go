package verdict

import (
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// debounce is how long a problem must be present, or absent, to cause an event.
	debounce = time.Second
	// firstCheckTimeout replaces debounce for a server that waits for its first check, as all do at a start with alpha.
	firstCheckTimeout = 2 * time.Minute
)

// A tracker turns successive snapshots into events for the problems that enter and leave the verdict.
type tracker struct {
	problems map[problemKey]*tracked
	count    int // of all problems ever tracked
}

type tracked struct {
	status.Problem
	order   int
	raised  bool
	changed time.Time // when it appeared or, once raised, disappeared; zero while it is raised and present
}

// A problemKey identifies a problem over time, while its counts and reasons change.
type problemKey struct {
	identity
	code     status.Code
	director string
}

func keyOf(p *status.Problem) problemKey {
	key := problemKey{identityOf(p), p.Code, p.Director}
	if p.Code == problem.AgentMissing {
		key.what = "" // the text contains a count, which changes
	}

	if name, address, named := strings.Cut(p.Values["server"], " at "); named && name != "" { // its agent may answer only later
		key.what = strings.Replace(key.what, p.Values["server"], address, 1)
	}

	return key
}

// update returns the events for a new snapshot and its problems: first the problems that are over, then the new ones, worst first.
func (t *tracker) update(s *status.Snapshot, present []status.Problem) []status.Event {
	if t.problems == nil {
		t.problems = map[problemKey]*tracked{}
	}

	var raised []status.Event
	gone := maps.Clone(t.problems)
	for _, p := range present {
		key := keyOf(&p)
		delete(gone, key)

		if t.problems[key] == nil {
			t.count++
			t.problems[key] = &tracked{order: t.count, changed: s.At}
		}

		is := t.problems[key]
		is.Problem = p

		if !is.raised && sleep.Elapsed(is.changed, s.At, delayOf(&p)) {
			is.raised = true
			raised = append(raised, raisedEvent(p))
		}

		if is.raised {
			is.changed = time.Time{}
		}
	}

	return append(t.clear(s, present, gone), raised...)
}

// clear handles the problems that an earlier snapshot had and this one lacks (gone). It returns a
// "Resolved" event for each one whose start was announced and that has been absent for a second
// (debounce). It holds the event back while the problem may merely be hidden, for example because
// its machine has stopped answering (see hiddenIn).
func (t *tracker) clear(s *status.Snapshot, present []status.Problem, gone map[problemKey]*tracked) (events []status.Event) {
	if len(gone) == 0 {
		return nil
	}

	hidden := hiddenIn(s)
	for _, key := range slices.SortedFunc(maps.Keys(gone), func(a, b problemKey) int { return gone[a].order - gone[b].order }) {
		switch was := gone[key]; {
		case !was.raised:
			delete(t.problems, key)

		case hidden(&was.Problem) || stillFails(&was.Problem, present):
			was.changed = time.Time{}

		case was.changed.IsZero():
			was.changed = s.At

		case sleep.Elapsed(was.changed, s.At, debounce):
			delete(t.problems, key)
			events = append(events, status.Event{
				Kind:    status.KindProblem,
				State:   status.ProblemCleared,
				Message: "Resolved: " + headline(&was.Problem),
				Problem: &was.Problem,
			})
		}
	}

	return events
}

// stillFails reports whether the clients of a problem that has left the verdict go on failing under another problem:
// in another way, for a cause that is known by now, or at all servers instead of one, or the other way round.
func stillFails(was *status.Problem, present []status.Problem) bool {
	return slices.ContainsFunc(present, func(p status.Problem) bool { return problem.FailSameClients(was, &p) })
}

// hiddenIn returns a function that reports whether a problem may have left the verdict without
// being resolved: its machine has stopped answering, or its server is still down and another
// problem names it.
func hiddenIn(s *status.Snapshot) func(*status.Problem) bool {
	machines := map[string]bool{}
	directors := map[string]bool{}
	down := map[[2]string]bool{}

	for i := range s.Machines {
		machines[s.Machines[i].Name] = s.Machines[i].State != status.Answers
	}

	for i := range s.Peers {
		directors[problem.OneLine(s.Peers[i].Name)] = s.Peers[i].State != status.Answers
	}

	for i := range s.VirtualServers {
		v := &s.VirtualServers[i]
		for k := range v.Servers {
			if isDown(&v.Servers[k]) {
				down[[2]string{v.Name, v.Servers[k].Address.Addr().String()}] = true
			}
		}
	}

	return func(p *status.Problem) bool {
		if p.Director != "" {
			return directors[p.Director]
		}
		if p.Code == problem.ServerDown {
			return down[[2]string{p.Values["service"], p.Values["address"]}]
		}

		return problem.Agent.MayReport(p.Code) && machines[p.Values["machine"]]
	}
}

func delayOf(p *status.Problem) time.Duration {
	if p.Values["reason"] == notChecked {
		return firstCheckTimeout
	}
	return debounce
}

var logLevels = map[status.Level]slog.Level{
	status.Critical: slog.LevelError,
	status.Warning:  slog.LevelWarn,
	status.Notice:   slog.LevelInfo,
}

func raisedEvent(p status.Problem) status.Event {
	label := strings.ToUpper(string(p.Level[:1])) + string(p.Level[1:])
	return status.Event{
		Kind:    status.KindProblem,
		State:   status.ProblemRaised,
		Level:   logLevels[p.Level],
		Problem: &p,
		Message: label + ": " + headline(&p),
		Reason:  strings.TrimPrefix(p.Why+"; "+p.Advice, "; "),
	}
}

func headline(p *status.Problem) string {
	if p.Director != "" {
		return "On " + p.Director + ": " + p.What
	}
	return p.What
}
