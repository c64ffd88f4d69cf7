package verdict

import (
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Row is one demand on the verdict.
type Row struct {
	Name, Text string
	Percent    int // of the trials to which it applies, at least
}

// The rows that decide whether the verdict can be trusted.
var (
	silent         = Row{"silent", "a healthy site sends no message, and is always ok", 99}
	oneIncident    = Row{"incident", "a lasting fault that is noticed: one to three messages, and never ok", 98}
	noticedWith    = Row{"noticed+", "clients fail: not ok within 30 s, with client_check", 98}
	noticedWithout = Row{"noticed-", "the same without it, for faults of one server or below the application", 90}
	rightCause     = Row{"cause", "clients fail: no wrong cause as certain", 99}
)

// The other rows. Those that demand 0 % only inform.
var (
	rightMachine = Row{"machine", "clients fail: names the changed machine", 80}
	calm         = Row{"calm", "all are served: nothing critical", 99}
	okBefore     = Row{"before", "ok before the change, and no message", 99}
	noticedRest  = Row{"rest", "not ok within 30 s, for the faults that noticed- leaves out", 0}
	listed       = Row{"listed", "not ok within 30 s, for the faults that the guide lists as gaps", 0}
	over         = Row{"over", "some failed, but none lately: nothing critical", 0}
)

var rows = []Row{
	silent, oneIncident, noticedWith, noticedWithout, rightCause,
	rightMachine, calm, okBefore, noticedRest, listed, over,
}

// messagesPerFault allows one when an incident has lasted, one if it gets worse, and one when it has stayed away.
const messagesPerFault = 3

// Marks returns the rows that apply to the trial, and whether the verdict met each. A wrong cause
// or a false alarm counts even if it lasts for one poll. Where clients have recovered, only the
// trial's last two seconds count.
func (t Trial) Marks() map[Row]bool {
	marks := map[Row]bool{okBefore: t.silentUntil(-1)}
	if t.Healthy() {
		marks[silent] = t.silentUntil(end)
	}

	switch t.Truth() {
	case Served:
		marks[calm] = !slices.ContainsFunc(t.problems(0, end), Problem.isCritical)
	case Recovered:
		marks[over] = !slices.ContainsFunc(t.problems(end-2*time.Second, end), Problem.isCritical)
	case Failing:
		t.markFailing(marks)
	}

	return marks
}

// silentUntil reports whether all polls were ok up to this time, and no message came.
func (t Trial) silentUntil(to time.Duration) bool {
	return len(t.problems(beginning, to)) == 0 && len(t.messages(beginning, to)) == 0
}

// markFailing adds the marks of a trial whose clients fail.
func (t Trial) markFailing(marks map[Row]bool) {
	marks[rightCause] = !slices.ContainsFunc(t.claimed(0), t.wrongCause)

	fresh := t.freshProblems()
	noticed := len(fresh) > 0
	row := t.noticedRow()
	marks[row] = noticed

	if noticed && t.lasts() {
		sent := len(t.messages(0, end))
		allowed := messagesPerFault * max(1, len(t.faults()))
		_, green := t.turnsGreen()
		marks[oneIncident] = sent >= 1 && sent <= allowed && !green
	}

	switch {
	case slices.ContainsFunc(t.Changes, Change.isListed):
		marks[listed] = noticed
	case row != noticedRest:
		marks[rightMachine] = slices.ContainsFunc(fresh, t.namesChanged)
	}
}

// freshProblems returns the problems in the window. A false alarm that goes on from before the change earns nothing.
func (t Trial) freshProblems() []Problem {
	before := t.problems(-warmUp, -1)
	return slices.DeleteFunc(t.problems(0, window), func(p Problem) bool {
		return slices.ContainsFunc(before, func(old Problem) bool { return old.Code == p.Code })
	})
}

// noticedRow returns the row that counts whether the verdict noticed the failing clients.
func (t Trial) noticedRow() Row {
	switch {
	case t.Site.Checked:
		return noticedWith
	case slices.ContainsFunc(t.Changes, t.needsCheck):
		return noticedRest
	}

	return noticedWithout
}

// needsCheck reports whether only a client_check has to find a change. That is so for a fault in the application of
// all servers, and for UDP replies from the wrong address that don't pass the director.
func (t Trial) needsCheck(c Change) bool {
	everywhere := c.Fact == BadApplication && len(c.Machines) > 1
	unseen := c.Application.Does == WrongSource && !t.Site.Mode.Translates()
	return everywhere || unseen
}

// turnsGreen reports whether and when, after the change, a poll that is ok follows one that is not.
func (t Trial) turnsGreen() (time.Duration, bool) {
	alarmed := false
	for _, p := range t.Polls {
		if p.At < 0 || p.At > end {
			continue
		}

		ok := len(p.Problems) == 0
		if ok && alarmed {
			return p.At, true
		}

		alarmed = !ok
	}

	return 0, false
}

// isListed reports whether a change is of the kind that docs/guide/doctor.md says the verdict may
// miss: it loses some of the clients' connections before they reach the director.
func (c Change) isListed() bool {
	return c.Block == "snat" || c.Block == "mac" || c.Block == "conntrack" && slices.Contains(c.Machines, lab.Gate)
}

// Missed returns the names of the rows that the verdict did not meet.
func (t Trial) Missed() (names []string) {
	marks := t.Marks()
	for _, row := range rows {
		if met, applies := marks[row]; applies && !met {
			names = append(names, row.Name)
		}
	}

	return names
}

// UnknownCodes returns the codes that neither claims nor symptoms has, of problems without a list of causes.
func (t Trial) UnknownCodes() (codes []string) {
	for _, p := range t.claimed(beginning) {
		if _, known := claims[p.Code]; !known && len(p.Causes) == 0 && !slices.Contains(symptoms, p.Code) {
			codes = append(codes, p.Code)
		}
	}

	slices.Sort(codes)
	return slices.Compact(codes)
}

// wrongCause reports whether p names a cause as certain that no change has made true.
func (t Trial) wrongCause(p Problem) bool {
	if len(p.Causes) > 0 || slices.Contains(symptoms, p.Code) {
		return false
	}

	server := ""
	for _, node := range t.Site.Servers {
		if t.mentions(p.Values["server"], node) {
			server = node
		}
	}

	return !slices.ContainsFunc(t.Changes, func(c Change) bool { return claims[p.Code].heldBy(c, server) })
}

// namesChanged reports whether p names a machine of a change that was not meant to be harmless.
func (t Trial) namesChanged(p Problem) bool {
	return slices.ContainsFunc(t.Changes, func(c Change) bool {
		return c.Fact != "" && slices.ContainsFunc(c.Machines, func(node string) bool { return t.names(p, node) })
	})
}

// aboutDirector matches a sentence whose subject is the director.
var aboutDirector = regexp.MustCompile(`^(?i)((the|this) )?` + lab.Director + `\b`)

// names reports whether p names a node. Advice often mentions the director, and evidence some
// client, so these two must be the problem's machine or subject. The sender of a client_check must
// be its machine.
func (t Trial) names(p Problem, node string) bool {
	switch {
	case node == lab.Director:
		return t.mentions(p.Machine, node) || aboutDirector.MatchString(p.What)
	case node == lab.Client:
		return t.mentions(p.Machine+" "+p.What, node)
	case t.mentions(p.Values["from"], node):
		return t.mentions(p.Machine, node)
	}

	texts := slices.AppendSeq([]string{p.Machine, p.What, p.Why, p.Advice, p.Evidence}, maps.Values(p.Values))
	return t.mentions(strings.Join(texts, " "), node)
}

var wordPattern = regexp.MustCompile(`[\w.:\[\]]+`)

// mentions reports whether text has an address or the name of a node. "router" and "client" are no names.
func (t Trial) mentions(text, node string) bool {
	return slices.ContainsFunc(wordPattern.FindAllString(text, -1), func(word string) bool {
		word = strings.TrimRight(word, ".:")
		address, err := netip.ParseAddr(strings.Trim(word, "[]"))
		if withPort, errPort := netip.ParseAddrPort(word); err != nil && errPort == nil {
			address = withPort.Addr()
		}

		return slices.Contains(t.Site.addressesOf(node), address) ||
			word == node && node != lab.Gate && node != lab.Client
	})
}
