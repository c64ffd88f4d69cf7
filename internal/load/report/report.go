// Package report presents a load test: as JSON, as tables and a curve for a terminal, and as a page with plots.
package report

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/limit"
	"github.com/drover-lvs/drover/internal/load/site"
)

// An Outcome is the verdict on a test or a search.
type Outcome string

// The values of Outcome.
const (
	Passed      Outcome = "passed"   // a test met its target, or a search found the site's limit
	Failed      Outcome = "failed"   // a test missed its target, or every step of a search did
	AtLeast     Outcome = "at_least" // a search ended before the site's limit
	Interrupted Outcome = "interrupted"
)

// A Request says what was tested.
type Request struct {
	Method    string       `json:"method"`
	URL       string       `json:"url"` // without secrets
	Address   string       `json:"address"`
	KeepAlive bool         `json:"keep_alive"`
	Target    limit.Target `json:"target"`
}

// A Report is all that a test or a search has found. Its JSON is a stable interface.
type Report struct {
	Request
	Outcome Outcome `json:"outcome"`
	Verdict string  `json:"verdict"` // the outcome in one sentence
	// Bottleneck is absent if nothing broke, or if the load was not the reason.
	Bottleneck *limit.Bottleneck `json:"bottleneck,omitempty"`
	// Measurement is the test. Of a search it is the step at the limit, or else the last step.
	*site.Measurement
	Search *limit.Search `json:"search,omitempty"`

	evidence *site.Measurement // the test whose machines and errors are shown
}

// OfTest returns the report on a single test.
func OfTest(request Request, m *site.Measurement) *Report {
	r := &Report{Request: request, Measurement: m, evidence: m}
	switch missed := request.Target.Missed(m.Result); {
	case m.Interrupted:
		r.Outcome = Interrupted
		r.Verdict = fmt.Sprintf("Interrupted after %s, with %s unfinished.",
			seconds(m.Duration), plural(m.Unfinished, "request"))
	case missed != "":
		r.Outcome = Failed
		r.Verdict = "Failed: " + missed + "."
		if b := limit.Explain(m, request.Target); !isDown(m) && b.Known() {
			r.Bottleneck = b
		}
	case m.Failed > 0:
		r.Outcome = Passed
		r.Verdict = fmt.Sprintf("Passed: %s failed, which is within --max-errors.", plural(m.Failed, "request"))
	case m.Resent > 0:
		r.Outcome = Passed
		r.Verdict = "Passed, but some requests succeeded only when they were sent again."
	default:
		r.Outcome = Passed
		r.Verdict = "Passed: every request succeeded."
	}

	return r
}

// OfSearch returns the report on a search for the limit.
func OfSearch(request Request, s *limit.Search) *Report {
	best := s.Best()
	r := &Report{Request: request, Measurement: best.Measurement, Search: s, evidence: best.Measurement}
	if b, step := s.Explain(request.Target); b != nil && (s.Limit > 0 || !isDown(step.Measurement)) {
		r.Bottleneck = b
		r.evidence = step.Measurement
	}

	atLeast := fmt.Sprintf("The site holds at least %s a second", plural(uint64(s.Limit), "request"))
	switch {
	case s.Interrupted && s.Limit == 0:
		r.Outcome = Interrupted
		r.Verdict = "Interrupted before any rate held."
	case s.Interrupted:
		r.Outcome = Interrupted
		r.Verdict = "Interrupted. " + atLeast + "."
	case s.Limit == 0:
		r.Outcome = Failed
		r.Verdict = fmt.Sprintf("No rate held. At %s a second, %s.", count(uint64(best.Rate)), best.Missed)
	case s.BreaksAt == 0:
		r.Outcome = AtLeast
		r.Verdict = atLeast + ". To try more, raise --max-rate."
	case r.Bottleneck.Kind == limit.OnGenerator || r.Bottleneck.OneClient:
		r.Outcome = AtLeast
		r.Verdict = atLeast + "."
	default:
		r.Outcome = Passed
		r.Verdict = fmt.Sprintf("The limit is %s a second. At %s, %s.",
			plural(uint64(s.Limit), "request"), count(uint64(s.BreaksAt)), s.Broken()[0].Missed)
	}

	return r
}

// isDown reports whether every request failed, and none for lack of ports or files. Then the load is not to blame.
func isDown(m *site.Measurement) bool {
	return m.Succeeded == 0 && m.Count(load.NoPorts)+m.Count(load.NoFiles) == 0
}
