package verdict

import (
	"slices"
	"time"
)

// The times of a trial.
const (
	warmUp  = 16 * time.Second // of clients before the change
	window  = 20 * time.Second // after the change
	settled = 10 * time.Second // after the change; by then the health checks have removed a server that fails them
	timeout = 4 * time.Second  // of a request
)

// A Trial is the record of a scenario that has run. Its times count from the change, so those before it are negative.
type Trial struct {
	Scenario
	Requests []Request
	Polls    []Poll
}

// A Request is what one client got.
type Request struct {
	At      time.Duration // when it began
	Failure string        // empty if it was served
}

// The failures that only HTTP shows. TCP sees a request, an answer and an orderly close.
const (
	failure500   = "status 500"
	failureLoop  = "too many redirects"
	failureShort = "body unexpected EOF"
)

// A Poll is the verdict at one time, without its notices.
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

// A Truth says what the clients got after the change.
type Truth string

// The truths.
const (
	Failing   Truth = "failing"   // more than a quarter failed, both in the window and in its settled part
	Served    Truth = "served"    // none failed
	Recovered Truth = "recovered" // some failed, but none in the settled part
	Between   Truth = "between"   // anything else; the verdict may say what it likes
)

// Truth classifies the clients' results.
func (t Trial) Truth() Truth {
	failed, _ := t.count(0, window)
	late, _ := t.count(settled, window)
	switch {
	case failed == 0:
		return Served
	case late == 0:
		return Recovered
	case t.failing():
		return Failing
	}

	return Between
}

// failing reports whether more than a quarter fail, apart from the ignored kinds of failure.
func (t Trial) failing(ignored ...string) bool {
	failed, all := t.count(0, window, ignored...)
	late, allLate := t.count(settled, window, ignored...)
	return 4*failed > all && 4*late > allLate
}

// count counts the requests that began in [from, to).
func (t Trial) count(from, to time.Duration, ignored ...string) (failed, all int) {
	for _, r := range t.Requests {
		if r.At < from || r.At >= to {
			continue
		}

		all++
		if r.Failure != "" && !slices.Contains(ignored, r.Failure) {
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
