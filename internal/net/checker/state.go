package checker

// step applies a probe's result to s. It returns the new state, its report, and whether the next probe is a retry.
//
//	       a success                        retry+1 failures, in a row
//	[down] ---------> [up, no failures] ... [up, failures] ---------------------> [down]
//	  ^                    ^                     |
//	  |                    +-- a success --------+
//	  +-- the very first probe: one failure is enough
//
// The weight comes from the last successful probe.
func step(s State, r Result, t *Timing) (next State, report Report, retry bool) {
	next = s
	next.HasRun = true
	next.Last = r

	if r.Full {
		next.LastFull = r.At
	}

	if r.OK {
		next.Up = true
		next.Failures = 0
		next.Weight = r.Weight
		if r.Note != "" {
			next.Note = r.Note
		}
	} else {
		next.Failures++
		next.Weight = s.Weight

		switch {
		case !s.Up: // it stays down
		case !s.HasRun || r.Final || next.Failures > t.Retry:
			next.Up = false
		default:
			retry = true
		}
	}

	if next.Up != s.Up {
		next.Since = r.At
		next.Hung = next.Up && s.Last.TimedOut
	}

	report.State = next
	weightChanged := next.Weight != s.Weight || r.OK && r.SetsWeight != s.Last.SetsWeight
	report.Changed = next.Up != s.Up || weightChanged || r.Holds != s.Last.Holds

	return next, report, retry
}

// shouldReport reports whether the Runner should pass r to its callback. It should for a check's
// first result, a change of health or weight, a new MariaDB role, a changed State.Note, and, with
// log_all_failures, any failure of a check that was up.
func shouldReport(was State, r *Report, t *Timing) bool {
	otherRole := (r.State.Last.Final || was.Last.Final) && r.State.Last.Reason != was.Last.Reason
	logsFailure := !r.State.Last.OK && t.LogAll && was.Up
	return r.Changed || otherRole || !was.HasRun || r.State.Note != was.Note || logsFailure
}
