package doctor

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// findingMemory is how long a finding outlasts its last evidence, unless clients are served again.
const findingMemory = time.Minute

// A finding is a problem that sampled connections have shown at one server, or at several that share it.
type finding struct {
	status.Problem
	servers   int
	foundAt   time.Time // in these words
	failingAt time.Time // in any words
}

// steadyFindings returns the problems of a service's servers. The samples of one fault differ from second to second,
// so a finding keeps its words while they still fit, and ends only when clients are served again.
func (f *Facts) steadyFindings(servers []*server) (problems []status.Problem) {
	fresh := f.findingsOf(servers)
	shared := f.sharedTally(servers)

	for _, s := range servers {
		if f.stillHolds(s, fresh[s], shared) {
			s.finding.failingAt = f.At
		} else {
			s.finding = f.nextFinding(s, fresh[s])
		}

		if s.finding == nil {
			continue
		}

		if !slices.ContainsFunc(problems, func(p status.Problem) bool { return p.What == s.finding.What }) {
			problems = append(problems, s.finding.Problem)
		}
	}

	return problems
}

// sharedTally returns the tally of a service's servers together. It is nil unless at least two of them have failures.
func (f *Facts) sharedTally(servers []*server) *tally {
	judged := slices.DeleteFunc(slices.Clone(servers), func(s *server) bool { return !s.judgedBySamples() })
	if len(f.withFailures(judged)) < 2 {
		return nil
	}

	t := tallyOf(f.samplesOf(judged))
	return &t
}

// stillHolds reports whether the servers of a finding fail more often than they did before it, although that is too little
// for a new one. The share of failures swings from poll to poll, and from server to server.
func (f *Facts) stillHolds(s *server, fresh *finding, shared *tally) bool {
	old := s.finding
	switch {
	case old == nil, !s.judgedBySamples():
		return false
	case fresh != nil && fresh.servers >= min(old.servers, 2): // the fresh finding covers the old one
		return false
	case old.servers > 1:
		return shared != nil && shared.outnumbers(s.background)
	}

	own := tallyOf(f.samplesOf([]*server{s}))
	return own.outnumbers(s.background)
}

// nextFinding returns a server's finding after this poll. fresh is what its current samples show, or nil.
func (f *Facts) nextFinding(s *server, fresh *finding) *finding {
	old := s.finding
	if old == nil || fresh != nil && fresh.replaces(old) {
		return fresh
	}

	t := tallyOf(f.sampled[s])
	noneServed := !slices.ContainsFunc(f.sampled[s], func(v sample) bool { return v.outcome == served })
	switch {
	case !s.serving(): // a failing check is not enough: the verdict would be green during its retries
		return nil
	case fresh != nil, len(t.failures) > 0 && noneServed:
		old.failingAt = f.At
	case len(t.failures) == 0 && !noneServed, len(t.failures) > 0 && t.recovered(), f.At.Sub(old.failingAt) >= findingMemory:
		return nil
	}

	return old
}

// replaces reports whether a fresh finding says more than an old one, or the old one is out of date.
func (fresh *finding) replaces(old *finding) bool {
	return fresh.What == old.What && fresh.Level == old.Level ||
		fresh.Level.IsWorseThan(old.Level) ||
		fresh.servers > old.servers ||
		fresh.foundAt.Sub(old.foundAt) >= recently
}
