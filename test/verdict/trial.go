package verdict

import (
	"math"
	"slices"
	"time"
)

// The times of a trial.
const (
	warmUp  = 16 * time.Second // of clients before the change, unless the scenario is long
	timeout = 4 * time.Second  // of a request

	// These count from the change.
	settled = 10 * time.Second // by then the health checks have removed a server that fails them
	window  = 30 * time.Second // by then the verdict must have noticed
	end     = 75 * time.Second // a warning's message leaves 30 s after its finding, and the rest is slack

	// beginning is earlier than all that a trial records.
	beginning = time.Duration(math.MinInt64)
)

// A Trial is the record of a scenario that has run. Its times count from the change, so those before it are negative.
type Trial struct {
	Scenario
	Requests []Request
	Polls    []Poll
	Messages []Message // of all directors
}

// A Request is what one client got.
type Request struct {
	At, Ended time.Duration
	Failure   string // empty if it was served
}

// A Poll is the verdict at one time, without its notices. "drover status --check" exits 0 if there are no problems.
type Poll struct {
	At       time.Duration
	Problems []Problem
}

// A Problem has the fields of the API's JSON that the judge reads.
type Problem struct {
	Code, Level, Machine        string
	What, Why, Advice, Evidence string
	Values                      map[string]string
	Causes                      []string
}

// A Message is one POST to a director's web hook. It counts whatever it says, because each one disturbs the person on call.
type Message struct {
	At time.Duration `json:"-"`

	Director, Kind, State, Message string
	Incident                       struct{ Problems []Problem }
}

// A Truth says what the clients got.
type Truth string

// The truths.
const (
	Failing   Truth = "failing"   // more than a quarter failed, both in the window and in its settled part
	Served    Truth = "served"    // none failed
	Recovered Truth = "recovered" // some failed, but none that began after things had settled
	Between   Truth = "between"   // anything else; the verdict may say what it likes
)

// Truth classifies the clients' results.
func (t Trial) Truth() Truth {
	failed, all := t.count(beginning, end)
	late, _ := t.count(settled, end)

	switch {
	case all == 0:
		return Between
	case failed == 0:
		return Served
	case late == 0:
		return Recovered
	case t.fails(0, window) && t.fails(settled, window):
		return Failing
	}

	return Between
}

// Healthy reports whether nothing was broken, and all clients were served.
func (t Trial) Healthy() bool { return t.harmless() && t.Truth() == Served }

// lasts reports whether clients go on failing from the window to the trial's end.
func (t Trial) lasts() bool {
	const stretch = 15 * time.Second
	for from := window; from < end; from += stretch {
		if !t.fails(from, from+stretch) {
			return false
		}
	}

	return true
}

// fails reports whether more than a quarter of the requests failed that began in [from, to).
func (t Trial) fails(from, to time.Duration) bool {
	failed, all := t.count(from, to)
	return 4*failed > all
}

// count counts the requests that began in [from, to).
func (t Trial) count(from, to time.Duration) (failed, all int) {
	for _, r := range t.Requests {
		if r.At < from || r.At >= to {
			continue
		}

		all++
		if r.Failure != "" {
			failed++
		}
	}

	return failed, all
}

// problems returns the problems of the polls in [from, to].
func (t Trial) problems(from, to time.Duration) (all []Problem) {
	for _, p := range t.Polls {
		if p.At >= from && p.At <= to {
			all = append(all, p.Problems...)
		}
	}
	return all
}

// messages returns the messages that arrived in [from, to].
func (t Trial) messages(from, to time.Duration) []Message {
	return slices.DeleteFunc(slices.Clone(t.Messages), func(m Message) bool { return m.At < from || m.At > to })
}

// claimed returns the warnings and critical problems of both polls and messages, from this time on.
func (t Trial) claimed(from time.Duration) []Problem {
	all := t.problems(from, end)
	for _, m := range t.messages(from, end) {
		all = append(all, m.Incident.Problems...)
	}

	return slices.DeleteFunc(all, Problem.isNotice)
}

func (p Problem) isNotice() bool { return p.Level == "notice" }

func (p Problem) isCritical() bool { return p.Level == "critical" }
