package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
)

// stride is the time between the requests of a made-up trial.
const stride = 2500 * time.Millisecond

// madeUp returns a trial in which rs1 has lost its VIP. Each character of results is a request, from
// the change on: "." is served, and "x" times out. Spaces mark where things have settled, and the window's end.
func madeUp(results string, polls ...Poll) Trial {
	t := Trial{Polls: polls}
	t.Site = Site{Mode: lab.DR, Layout: lab.Router, Family: lab.V4, Servers: lab.Servers, Clients: 8}
	t.Changes = []Change{{Block: "address", Machines: []string{"rs1"}, Fact: NoVIP}}

	for i, r := range strings.ReplaceAll(results, " ", "") {
		failure := map[rune]string{'x': "timeout"}[r]
		t.Requests = append(t.Requests, Request{At: time.Duration(i) * stride, Failure: failure})
	}

	return t
}

// sending returns the trial with a message at each of these seconds.
func (t Trial) sending(seconds ...int) Trial {
	for _, second := range seconds {
		t.Messages = append(t.Messages, Message{At: time.Duration(second) * time.Second})
	}
	return t
}

// after returns the trial with other changes.
func (t Trial) after(changes ...Change) Trial {
	t.Changes = changes
	return t
}

func (t Trial) checked() Trial {
	t.Site.Checked = true
	return t
}

func at(second int, problems ...Problem) Poll {
	return Poll{time.Duration(second) * time.Second, problems}
}

func about(server, level, code string, causes ...string) Problem {
	return Problem{Code: code, Level: level, Values: map[string]string{"server": server}, Causes: causes}
}

const (
	allServed = ".... ........ .................."
	allFail   = "xxxx xxxxxxxx xxxxxxxxxxxxxxxxxx"
	recovers  = "xxxx ........ .................."
	passes    = "xxxx xxxxxxxx xxxxxxxxxxxx......"
)

func TestTruth(t *testing.T) {
	for results, want := range map[string]Truth{
		"":                                 Between,
		allServed:                          Served,
		allServed + "x":                    Served,
		allFail:                            Failing,
		passes:                             Failing,
		recovers:                           Recovered,
		"x... xxx..... ..................": Failing,
		".... xxx..... ..................": Between,
		"xxxx xx...... ..................": Between,
		".... ........ .................x": Between,
	} {
		if got := madeUp(results).Truth(); got != want {
			t.Errorf("%q is %s, want %s", results, got, want)
		}
	}
}

// marked returns the rows that apply to a trial, apart from a met "before". A missed row has a "!".
func marked(trial Trial) string {
	marks := trial.Marks()

	var names []string
	for _, row := range rows {
		met, applies := marks[row]
		switch {
		case applies && !met:
			names = append(names, "!"+row.Name)
		case applies && row != okBefore:
			names = append(names, row.Name)
		}
	}

	return strings.Join(names, " ")
}

func TestMarks(t *testing.T) {
	const rs1, rs2 = "192.0.2.11:80", "192.0.2.12:80"
	right := about(rs1, "critical", "server_lacks_vip")
	wrong := about(rs1, "critical", "nat_gateway")
	down := about(rs1, "warning", "server_down")

	noise := Change{Block: "noise", Machines: []string{lab.Client}}
	filter := Change{Block: "filter", Machines: []string{"rs1"}, Fact: Filter}
	oneHangs := Change{Machines: []string{"rs1"}, Fact: BadApplication}
	allHang := Change{Machines: lab.Servers, Fact: BadApplication}
	allStop := Change{Machines: lab.Servers, Fact: NoListener}
	wrongSource := Change{Machines: []string{"rs1"}, Fact: BadApplication, Application: Application{Does: WrongSource}}
	gap := Change{Block: "snat", Machines: []string{lab.Gate}, Fact: SourceNAT}

	found := madeUp(allFail, at(5, right))
	wrongMessage := found.sending(15)
	wrongMessage.Messages[0].Incident.Problems = []Problem{wrong}

	for name, row := range map[string]struct {
		trial Trial
		want  string
	}{
		"healthy":                  {madeUp(allServed, at(5)).after(), "silent calm"},
		"healthy, with noise":      {madeUp(allServed).after(noise), "silent calm"},
		"healthy, a warning":       {madeUp(allServed, at(74, down)).after(), "!silent calm"},
		"healthy, a message":       {madeUp(allServed).after().sending(74), "!silent calm"},
		"healthy, long before":     {madeUp(allServed, at(-600, down)).after(), "!silent calm !before"},
		"healthy, an early one":    {madeUp(allServed).after().sending(-600), "!silent calm !before"},
		"harmless, but some fail":  {madeUp(recovers).after(noise), "over"},
		"a fault, served, warning": {madeUp(allServed, at(5, down)).sending(35), "calm"},
		"served, critical":         {madeUp(allServed, at(5, right)), "!calm"},
		"recovered in time":        {madeUp(recovers, at(12, right)), "over"},
		"still critical":           {madeUp(recovers, at(74, right)), "!over"},

		"just in time":   {madeUp(allFail, at(29), at(30, right)).sending(60), "incident noticed- cause machine"},
		"too late":       {madeUp(allFail, at(31, right)), "!noticed- cause !machine"},
		"old alarm":      {madeUp(allFail, at(-3, down), at(5, down)), "!noticed- cause !machine !before"},
		"no message":     {found, "!incident noticed- cause machine"},
		"late message":   {found.sending(76), "!incident noticed- cause machine"},
		"three messages": {found.sending(15, 15, 40), "incident noticed- cause machine"},
		"four messages":  {found.sending(15, 15, 40, 40), "!incident noticed- cause machine"},
		"two faults":     {found.after(filter, oneHangs).sending(15, 15, 40, 40), "incident noticed- cause machine"},
		"one and noise":  {found.after(filter, noise).sending(15, 15, 40, 40), "!incident noticed- cause machine"},
		"green once":     {madeUp(allFail, at(5, right), at(70), at(71, right)).sending(15), "!incident noticed- cause machine"},
		"not lasting":    {madeUp(passes, at(5, right), at(70)), "noticed- cause machine"},

		"all applications":        {madeUp(allFail).after(allHang), "cause !rest"},
		"the same, with a check":  {madeUp(allFail).after(allHang).checked(), "!noticed+ cause !machine"},
		"the same, but noticed":   {madeUp(allFail, at(5, down)).after(allHang), "!incident cause rest"},
		"one application":         {madeUp(allFail).after(oneHangs), "!noticed- cause !machine"},
		"no listener at all":      {madeUp(allFail).after(allStop), "!noticed- cause !machine"},
		"wrong source with DR":    {madeUp(allFail).after(wrongSource), "cause !rest"},
		"wrong source, and check": {madeUp(allFail).after(wrongSource).checked(), "!noticed+ cause !machine"},
		"a gap still counts":      {madeUp(allFail).after(gap), "!noticed- cause !listed"},

		"wrong cause, once":      {madeUp(passes, at(5, right), at(70, wrong)), "noticed- !cause machine"},
		"wrong cause, sent":      {wrongMessage, "incident noticed- !cause machine"},
		"wrong cause, uncertain": {madeUp(passes, at(5, about(rs1, "critical", "nat_gateway", "route"))), "noticed- cause machine"},
		"wrong server":           {madeUp(passes, at(5, about(rs2, "critical", "server_lacks_vip"))), "noticed- !cause !machine"},
	} {
		if got := marked(row.trial); got != row.want {
			t.Errorf("%s: marked %q, want %q", name, got, row.want)
		}
	}
}

func TestNames(t *testing.T) {
	for name, row := range map[string]struct {
		family  lab.Family
		problem Problem
		want    string
	}{
		"longer addresses":    {lab.V4, Problem{What: "192.0.2.100:80 and 192.0.2.110 fail"}, ""},
		"end of a sentence":   {lab.V4, Problem{Advice: "ask 192.0.2.254."}, "router"},
		"IPv6 with a port":    {lab.V6, Problem{What: "[2001:db8:2::11]:80 is down"}, "rs1"},
		"a server's name":     {lab.V6, Problem{Why: "rs1: no answer"}, "rs1"},
		"common nouns":        {lab.V4, Problem{What: "No client passes the router or the director"}, ""},
		"only in passing":     {lab.V4, Problem{Advice: "on director, ping 192.0.2.1", Evidence: "from 203.0.113.9"}, ""},
		"only as sender":      {lab.V4, Problem{What: "Requests from rs1 fail", Values: map[string]string{"from": "rs1"}}, ""},
		"director as machine": {lab.V4, Problem{Machine: "director"}, "director"},
		"director as subject": {lab.V4, Problem{What: "The director drops 203.0.113.9"}, "client director"},
	} {
		trial := madeUp("")
		trial.Site.Family = row.family

		var named []string
		for _, node := range []string{lab.Client, lab.Gate, lab.Director, "rs1"} {
			if trial.names(row.problem, node) {
				named = append(named, node)
			}
		}

		if got := strings.Join(named, " "); got != row.want {
			t.Errorf("%s: names %q, want %q", name, got, row.want)
		}
	}
}

func TestHarmlessChangeEarnsNothing(t *testing.T) {
	trial := madeUp(passes, at(5, about("192.0.2.12", "warning", "server_down")))
	trial.Changes = append(trial.Changes, Change{Machines: []string{"rs2"}})
	if diff := cmp.Diff([]string{"machine"}, trial.Missed()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestUnknownCodes(t *testing.T) {
	trial := madeUp("", at(1, Problem{Code: "new"}, Problem{Code: "server_down"}, Problem{Code: "open", Causes: []string{"a"}}), at(2, Problem{Code: "new"}))
	if diff := cmp.Diff([]string{"new"}, trial.UnknownCodes()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestShortfalls(t *testing.T) {
	report := Report{madeUp(allFail)}
	for range 4 {
		report = append(report, madeUp(passes, at(5, about("192.0.2.11", "warning", "server_down"))))
	}

	want := []string{noticedWithout.Text + ": 4 of 5, want 90%"} // 4 of 5 is enough for the machine
	if diff := cmp.Diff(want, report.Shortfalls()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
