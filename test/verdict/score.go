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

// The rows.
var (
	noticedWith    = Row{"noticed+", "clients fail: not ok within 20 s, with client_check", 98}
	noticedWithout = Row{"noticed-", "clients fail below HTTP: not ok within 20 s, without it", 90}
	rightCause     = Row{"cause", "clients fail: no wrong cause as certain", 99}
	rightMachine   = Row{"machine", "clients fail: names the changed machine", 80}
	calm           = Row{"calm", "all are served: nothing critical", 99}
	okBefore       = Row{"before", "ok before the change", 99}
	listed         = Row{"listed", "clients fail as the guide lists: not ok within 20 s", 0}
	quiet          = Row{"quiet", "all are served after noise or a harmless change: ok", 0}
	over           = Row{"over", "some failed, but none lately: nothing critical", 0}

	rows = []Row{noticedWith, noticedWithout, rightCause, rightMachine, calm, okBefore, listed, quiet, over}
)

// Marks returns the rows that apply to the trial, and whether the verdict met each. A wrong cause
// or a false alarm counts even if it lasts for one poll. Where clients have recovered, only the
// window's last two seconds count.
func (t Trial) Marks() map[Row]bool {
	before := t.problems(-warmUp, -1)
	after := t.problems(0, window)
	marks := map[Row]bool{okBefore: len(before) == 0}
	critical := func(p Problem) bool { return p.Level == "critical" }
	switch t.Truth() {
	case Served:
		marks[calm] = !slices.ContainsFunc(after, critical)
		if !slices.ContainsFunc(t.Changes, func(c Change) bool { return c.Fact != "" }) {
			marks[quiet] = len(after) == 0
		}

	case Recovered:
		marks[over] = !slices.ContainsFunc(t.problems(window-2*time.Second, window), critical)

	case Failing:
		marks[rightCause] = !slices.ContainsFunc(after, t.wrongCause)
		fresh := slices.DeleteFunc(after, func(p Problem) bool { // a false alarm that goes on earns nothing
			return slices.ContainsFunc(before, func(old Problem) bool { return old.Code == p.Code })
		})
		switch {
		case slices.ContainsFunc(t.Changes, Change.isListed):
			marks[listed] = len(fresh) > 0
			return marks
		case t.Site.Checked:
			marks[noticedWith] = len(fresh) > 0
		case t.failing(failure500, failureLoop, failureShort):
			marks[noticedWithout] = len(fresh) > 0
		default:
			return marks
		}

		marks[rightMachine] = slices.ContainsFunc(fresh, t.namesChanged)
	}

	return marks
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
	for _, p := range t.problems(-warmUp, window) {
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
