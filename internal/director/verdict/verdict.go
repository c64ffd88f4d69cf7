// Package verdict says what is wrong with a cluster, why, since when, and what to do. It reads a
// snapshot and nothing else.
package verdict

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// mostProblems is the maximum number of problems that a verdict lists. Verdict.More counts the rest.
const mostProblems = 100

// Of returns what is wrong in a director's status snapshot: the problems, worst first, an overall
// level, and a sentence that sums them up.
func Of(s *status.Snapshot) status.Verdict {
	problems := problemsOf(s)
	all := len(problems)
	problems = shorten(problems)
	v := status.Verdict{
		Level:    status.OK,
		Sentence: healthySentence(s),
		Problems: problems,
		More:     all - len(problems),
		Clients:  clientsOf(s),
		RestsOn:  countBases(s),
	}

	if all > 0 {
		v.Level = v.Problems[0].Level
		if v.Level != status.Notice {
			v.Sentence = Sentence(s.At, &v.Problems[0])
		}
	}

	return v
}

// problemsOf returns all problems of a snapshot, the worst first.
func problemsOf(s *status.Snapshot) []status.Problem {
	j := &judge{Snapshot: s, seen: map[identity]bool{}, names: machineNames(s), problems: []status.Problem{}}
	j.director()
	j.pools()
	j.discoveries()
	j.routers()
	j.outages()
	j.bgp()
	j.sync()
	j.machines()
	j.jobs()
	j.diagnosis()
	j.requests()
	j.peers()
	j.cluster()
	j.zone()
	j.logins()
	j.snmp()
	slices.SortStableFunc(j.problems, problem.Compare)
	j.causes()
	slices.SortStableFunc(j.problems, causesFirst)

	return j.problems
}

// A judge collects the problems of a snapshot.
type judge struct {
	*status.Snapshot
	names    names
	problems []status.Problem
	seen     map[identity]bool
}

// An identity is the key for removing duplicates: a problem is listed once, however many machines report it.
type identity struct{ what, detail string }

// add records a problem that this director has found. It supplies the value $director.
func (j *judge) add(code status.Code, since time.Time, values status.Values) {
	j.keep(problem.Describe(code, since, onDirector(j.Router, values)))
}

// onDirector returns a copy of values in which $director is the named director, or this one if name is empty.
func onDirector(name string, values status.Values) status.Values {
	all := status.Values{}
	maps.Copy(all, values)
	delete(all, "director"+problem.InChinese)

	all["director"] = name
	if name == "" {
		all["director"] = "this director"
		all["director"+problem.InChinese] = "本调度器"
	}

	return all
}

func identityOf(p *status.Problem) identity {
	detail := p.Values["task"]
	if p.Code == status.DatabaseAtRisk {
		detail = p.Values["server"] + " " + p.Values["kind"]
	}
	return identity{p.What, detail}
}

func (j *judge) keep(p status.Problem) {
	if id := identityOf(&p); !j.seen[id] {
		j.seen[id] = true
		j.problems = append(j.problems, p)
	}
}

// Sentence formats a problem as one sentence with its start time, cause and advice. now is the
// current time, and supplies the time zone.
func Sentence(now time.Time, p *status.Problem) string {
	text := p.What
	if p.Director != "" {
		text = "On " + p.Director + ": " + text
	}

	if !p.Since.IsZero() {
		layout := time.TimeOnly
		if now.Sub(p.Since) > 12*time.Hour {
			layout = "Jan 2 15:04"
		}
		text += " (since " + p.Since.In(now.Location()).Format(layout) + ")"
	}

	if p.Why != "" {
		text += ": " + p.Why
	}

	return text + "; " + p.Advice + "."
}

func healthySentence(s *status.Snapshot) string {
	switch n := len(s.VirtualServers); n {
	case 0:
		return "Nothing is wrong; there is no virtual server."
	case 1:
		return "All is well: the virtual server is up."
	default:
		return fmt.Sprintf("All is well: %d virtual servers are up.", n)
	}
}
