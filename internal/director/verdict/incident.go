package verdict

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// How long an incident must last, in all, before people are told.
const (
	criticalWait = 10 * time.Second
	fitfulWait   = 20 * time.Second // from its first critical problem, if that comes and goes
	warningWait  = 30 * time.Second
	plannedWait  = 15 * time.Minute // after which planned work has overrun
)

// gatherTime is how long after its first message an incident still takes any related problem. A later one may have
// another cause, and must not go unreported.
const gatherTime = time.Minute

// An incident is a group of problems with one cause.
type incident struct {
	id         string
	since      time.Time
	findings   map[problemKey]*finding
	seenAt     time.Time // the last snapshot that had one of them
	criticalAt time.Time // the last that had a critical one
	returned   bool      // it was over a short while ago, or its critical part was

	// How long it has lasted.
	critical, unplanned, overall time.Duration
	sinceCritical                time.Duration // at any level, from its first critical problem

	told     status.Level   // empty until the first message
	toldAt   time.Time      // of the first message
	lead     status.Problem // of the last message
	dueSince time.Time      // zero unless a message is due
}

// A finding is a problem of an incident. It stays for a while after it has left the verdict.
type finding struct {
	status.Problem
	subjects []string
	planned  bool
	untold   bool // it is only related to the problems of the incident's last message
	seenAt   time.Time
}

// subjectsOf returns what a problem is about: the machines, services, VIPs and VRRP instances that it names.
func subjectsOf(p *status.Problem, machines names) []string {
	subjects := []string{p.What, p.Cause, p.Director, p.Values["machine"], p.Values["instance"], p.Values["service"]}
	for _, name := range []string{"address", "server", "servers", "service", "vip"} {
		for _, word := range hostNames(p.Values[name]) {
			if address, err := netip.ParseAddr(word); err == nil {
				subjects = append(subjects, word, machines.nameOf(address))
			}
		}
	}

	if address, err := netip.ParseAddr(p.Values["address"]); err == nil { // hostNames knows IPv6 only in brackets
		subjects = append(subjects, address.String(), machines.nameOf(address))
	}

	return slices.DeleteFunc(subjects, func(subject string) bool { return subject == "" })
}

func (f *finding) isRelatedTo(other *finding) bool {
	return slices.ContainsFunc(f.subjects, func(subject string) bool { return slices.Contains(other.subjects, subject) })
}

// isFormOf reports whether f is an older finding in other words, or its cause, or its effect.
func (f *finding) isFormOf(old *finding) bool {
	if f.Cause == old.What || old.Cause == f.What || problem.FailSameClients(&old.Problem, &f.Problem) {
		return true
	}

	same := func(name string) bool { return f.Values[name] == old.Values[name] }
	sameServer := f.Values["address"] != "" && same("address")
	sameFault := f.Code == old.Code && same("address") && same("machine") && same("service")
	return old.seenAt.Before(f.seenAt) && (sameServer || sameFault)
}

// takes reports whether a new finding belongs to the incident. Problems of one kind that begin together have one
// cause, such as a switch. One that begins after the first message needs more in common, because no message would name it.
func (in *incident) takes(f *finding) bool {
	gathers := in.told == "" || f.seenAt.Sub(in.toldAt) < gatherTime
	causesMessage := f.Level.IsWorseThan(in.told)
	for _, old := range in.findings {
		beginsTogether := in.told == "" && f.Code == old.Code
		if f.isFormOf(old) || beginsTogether || (gathers || causesMessage) && f.isRelatedTo(old) {
			return true
		}
	}

	return false
}

// isNews reports whether no message has covered a new finding of the incident.
func (in *incident) isNews(f *finding) bool {
	for _, old := range in.findings {
		if !old.untold && f.isFormOf(old) {
			return false
		}
	}

	return in.told != ""
}

// takeUntold removes and returns the findings that no message has covered, once all others have stayed away. They
// have proved to have a cause of their own.
func (in *incident) takeUntold(now time.Time) map[problemKey]*finding {
	untold := map[problemKey]*finding{}
	toldSeenAt := in.toldAt
	for key, f := range in.findings {
		switch {
		case f.untold && f.seenAt.Equal(now):
			untold[key] = f
		case !f.untold && f.seenAt.After(toldSeenAt):
			toldSeenAt = f.seenAt
		}
	}

	if len(untold) == 0 || now.Sub(toldSeenAt) < gatherTime {
		return nil
	}

	maps.DeleteFunc(in.findings, func(_ problemKey, f *finding) bool { return f.untold })
	in.seenAt = toldSeenAt
	return untold
}

// absorb adds the findings of another incident, which has sent no message.
func (in *incident) absorb(other *incident) {
	maps.Copy(in.findings, other.findings)
	in.critical = max(in.critical, other.critical)
	in.sinceCritical = max(in.sinceCritical, other.sinceCritical)
	in.unplanned = max(in.unplanned, other.unplanned)
	in.overall = max(in.overall, other.overall)
	in.returned = in.returned || other.returned

	if other.since.Before(in.since) {
		in.since = other.since
	}
}

// age adds the time since the last snapshot, and returns the level that people should know of by
// now. That is empty if the incident has not lasted, or has no problem at the moment.
func (in *incident) age(now time.Time, passed time.Duration) status.Level {
	var present, unplanned, critical bool
	overrun := in.overall+passed >= plannedWait
	for _, f := range in.findings {
		if f.seenAt.Equal(now) {
			present = true
			unplanned = unplanned || !f.planned
			critical = critical || f.Level == status.Critical && (!f.planned || overrun)
		}
	}

	if !present {
		return ""
	}

	in.seenAt = now
	in.overall += passed
	if unplanned {
		in.unplanned += passed
	}
	if critical {
		in.critical += passed
		in.criticalAt = now
	}
	if in.critical > 0 {
		in.sinceCritical += passed
	}

	switch {
	case critical && (in.critical >= criticalWait || in.sinceCritical >= fitfulWait):
		return status.Critical
	case critical: // it is about to be
	case unplanned && in.unplanned >= warningWait, overrun:
		return status.Warning
	}

	return ""
}

// forget drops the findings that left the verdict long before the incident's latest ones. If only warnings
// have been left for as long, the next critical problem is news again.
func (in *incident) forget() {
	onlyWarnings := in.seenAt.Sub(in.criticalAt) >= in.quietTime()
	if onlyWarnings {
		in.sinceCritical = 0
	}
	if onlyWarnings && in.told == status.Critical {
		in.told = status.Warning
		in.critical = 0
	}

	maps.DeleteFunc(in.findings, func(_ problemKey, f *finding) bool { return in.seenAt.Sub(f.seenAt) >= in.quietTime() })
}

// quietTime returns how long the incident must stay away to be resolved.
func (in *incident) quietTime() time.Duration {
	if in.returned && in.told != "" {
		return 15 * time.Minute
	}
	return time.Minute
}

// latest returns the problems that the incident had when it was last seen, the worst first.
func (in *incident) latest() (problems []status.Problem) {
	for _, f := range in.findings {
		if f.seenAt.Equal(in.seenAt) {
			problems = append(problems, f.Problem)
		}
	}

	slices.SortFunc(problems, byHeadline)
	slices.SortStableFunc(problems, causesFirst)
	return problems
}

// names returns the findings as other directors know them.
func (in *incident) names() (names []string) {
	const mostNames = 50
	for key := range in.findings {
		names = append(names, string(key.code)+": "+key.what)
	}

	slices.Sort(names)
	return names[:min(len(names), mostNames)]
}

// isHidden reports whether the incident's problems may have left the verdict without being resolved.
func (in *incident) isHidden(s *status.Snapshot) bool {
	if in.seenAt.Equal(s.At) {
		return false
	}

	hidden := hiddenIn(s)
	return slices.ContainsFunc(in.latest(), func(p status.Problem) bool { return hidden(&p) })
}

// keepAlive counts the incident's latest problems as seen at a time.
func (in *incident) keepAlive(now time.Time) {
	for _, f := range in.findings {
		if f.seenAt.Equal(in.seenAt) {
			f.seenAt = now
		}
	}

	if in.criticalAt.Equal(in.seenAt) {
		in.criticalAt = now
	}

	in.seenAt = now
}
