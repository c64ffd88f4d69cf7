package checker

import "time"

// The timing of quick probes. A client repeats its SYN after a second, and the data path needs up to 0.2 s to report a
// silent server. So two attempts must fit into what is left, with time for the transaction.
const (
	quickTimeout    = 200 * time.Millisecond
	quickInterval   = 200 * time.Millisecond // from the start of a probe to the start of the next
	longTimeout     = time.Second            // of probes that can't take a server out
	recoverInterval = 500 * time.Millisecond // between the probes of a server that has failed
	measureInterval = 10 * time.Second       // between the probes of a server that has never accepted one
)

// An Outcome is how a quick probe ended.
type Outcome string

// The outcomes of a quick probe.
const (
	Accepted     Outcome = "accepted"
	Refused      Outcome = "refused"
	Silent       Outcome = "silent"       // no answer in time, or the host is unreachable
	Inconclusive Outcome = "inconclusive" // the fault is this machine's: it was stalled, or had no socket
)

// A quickState decides when a server is probed, and whether it has failed. It has no clock and no sockets.
//
//	            a report          silent            silent
//	[healthy] -----------> [probe] -----> [again] ----------> [failed]
//	    ^                    |  |           |  |    refused    ^    |
//	    +------ accepted ----+--|-----------+  +---------------+    |
//	    ^                       +------------------------------+    |
//	    +-------------------------- accepted -----------------------+
//
// A first probe, without a report, measures the round trip. It can't fail the server.
type quickState struct {
	trusted  bool          // a check connects to the same place, or a probe was accepted: so a failure means something
	trip     time.Duration // the shortest connect so far; 0 if none was accepted
	reported bool          // the data path has reported the server since the last probe began
	judging  bool          // the running or next probe is due to a report
	silent   bool          // the last probe was the first of a report, and got no answer
	failure  Outcome       // Refused or Silent while the server has failed, and otherwise empty
	began    time.Time     // the last probe
}

// due returns the earliest time for the next probe, or false if none is needed.
func (s *quickState) due() (time.Time, bool) {
	switch {
	case s.silent:
		return s.began, true
	case s.failure != "":
		return s.began.Add(recoverInterval), true
	case s.reported:
		return s.began.Add(quickInterval), true
	}

	return s.began.Add(measureInterval), s.trip == 0
}

// begin notes that a probe starts, and returns its timeout.
func (s *quickState) begin(now time.Time) time.Duration {
	s.judging = s.trusted && s.failure == "" && (s.reported || s.silent)
	s.began = now
	s.reported = false

	if !s.judging {
		return max(longTimeout, 2*s.trip)
	}

	return max(quickTimeout, 2*s.trip)
}

// end applies the outcome of the probe that began last, and reports whether failure has changed.
func (s *quickState) end(o Outcome, took time.Duration) bool {
	was := s.failure
	second := s.silent
	s.silent = false
	switch {
	case o == Accepted:
		s.trusted = true
		s.failure = ""
		took = max(took, 1)
		if s.trip == 0 || took < s.trip {
			s.trip = took
		}
	case o == Inconclusive:
		s.reported = s.reported || s.judging
	case s.judging && o == Silent && !second:
		s.silent = true
	case s.judging || s.failure != "":
		s.failure = o
	}

	return s.failure != was
}
