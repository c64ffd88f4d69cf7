package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
)

// madeUp returns a trial in which rs1 has lost its VIP. Each character of results is the request of
// one second after the change: "." is served, "5" gets a 500, "3" a redirect loop, "s" a short
// body, and "x" times out.
func madeUp(results string, polls ...Poll) Trial {
	t := Trial{Polls: polls}
	t.Site = Site{Mode: lab.DR, Layout: lab.Router, Family: lab.V4, Servers: lab.Servers}
	t.Changes = []Change{{Block: "address", Machines: []string{"rs1"}, Fact: NoVIP}}

	for i, r := range results {
		failure := map[rune]string{'5': failure500, '3': failureLoop, 's': failureShort, 'x': "timeout"}[r]
		t.Requests = append(t.Requests, Request{time.Duration(i) * time.Second, failure})
	}

	return t
}

func at(second int, problems ...Problem) Poll {
	return Poll{time.Duration(second) * time.Second, problems}
}

func about(server, level, code string, causes ...string) Problem {
	return Problem{Code: code, Level: level, Values: map[string]string{"server": server}, Causes: causes}
}

const (
	allServed = "...................."
	allFail   = "xxxxxxxxxxxxxxxxxxxx"
	recovers  = "xxxxxxxxxx.........."
)

func TestTruth(t *testing.T) {
	for results, want := range map[string]Truth{
		allServed:              Served,
		allServed + "x":        Served,
		allFail:                Failing,
		recovers:               Recovered,
		"xxx.......xxx.......": Failing,
		"xx........xxx.......": Between,
		"xxxxxxxxxxxx........": Between,
	} {
		if got := madeUp(results).Truth(); got != want {
			t.Errorf("%s is %s, want %s", results, got, want)
		}
	}
}

func TestMissed(t *testing.T) {
	const rs1, rs2 = "192.0.2.11:80", "192.0.2.12:80"
	right := about(rs1, "critical", "server_lacks_vip")
	down := about(rs1, "warning", "server_down")
	checked := madeUp(strings.Repeat("5", 20))
	checked.Site.Checked = true

	noisy := madeUp(allServed, at(5, down))
	noisy.Changes[0].Fact = ""

	for name, row := range map[string]struct {
		trial Trial
		want  string
	}{
		"found":                  {madeUp(allFail, at(20, right)), ""},
		"too late":               {madeUp(allFail, at(21, right)), "noticed- machine"},
		"a symptom":              {madeUp(allFail, at(5, down)), ""},
		"wrong cause, once":      {madeUp(allFail, at(5, about(rs1, "critical", "nat_gateway")), at(6, right)), "cause"},
		"wrong cause, uncertain": {madeUp(allFail, at(5, about(rs1, "critical", "nat_gateway", "route"))), ""},
		"wrong server":           {madeUp(allFail, at(5, about(rs2, "critical", "server_lacks_vip"))), "cause machine"},
		"old alarm":              {madeUp(allFail, at(-3, down), at(5, down)), "noticed- machine before"},
		"500 without a check":    {madeUp(strings.Repeat("5", 20)), ""},
		"loop without a check":   {madeUp(strings.Repeat("3", 20)), ""},
		"short without a check":  {madeUp(strings.Repeat("s", 20)), ""},
		"500 with a check":       {checked, "noticed+ machine"},
		"served, warning":        {madeUp(allServed, at(5, down)), ""},
		"harmless, warning":      {noisy, "quiet"},
		"served, critical":       {madeUp(allServed, at(5, right)), "calm"},
		"recovered in time":      {madeUp(recovers, at(12, right)), ""},
		"still critical":         {madeUp(recovers, at(19, right)), "over"},
	} {
		if got := strings.Join(row.trial.Missed(), " "); got != row.want {
			t.Errorf("%s: missed %q, want %q", name, got, row.want)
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
		"only in passing":     {lab.V4, Problem{Advice: "on director, ping 192.0.2.1", Evidence: "from 203.0.113.8"}, ""},
		"only as sender":      {lab.V4, Problem{What: "Requests from rs1 fail", Values: map[string]string{"from": "rs1"}}, ""},
		"director as machine": {lab.V4, Problem{Machine: "director"}, "director"},
		"director as subject": {lab.V4, Problem{What: "The director drops 203.0.113.8"}, "client director"},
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
	trial := madeUp(allFail, at(5, about("192.0.2.12", "warning", "server_down")))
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
		report = append(report, madeUp(allFail, at(5, about("192.0.2.11", "warning", "server_down"))))
	}

	want := []string{noticedWithout.Text + ": 4 of 5, want 90%"} // 4 of 5 is enough for the machine
	if diff := cmp.Diff(want, report.Shortfalls()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
