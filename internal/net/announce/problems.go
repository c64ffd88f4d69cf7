package announce

import (
	"slices"
	"time"
)

// A Problem is something that the Manager can't add to the host or remove from it. It keeps trying.
type Problem struct {
	Owner string // the name of the Resources; empty if it concerns all
	Since time.Time
	Error string
}

// Problems returns what the Manager failed to add or remove in its last pass. Failures of
// addresses, routes and rules that are configured with no_track are left out, and only logged.
func (k *Manager) Problems() []Problem {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.problems)
}

// A failure is the last error of an operation that the Manager retries, such as adding an address. It is zero while the
// operation succeeds.
type failure Problem

// record stores in f the error of an operation that the Manager retries, or clears f if err is nil.
// It logs the error unless it is the same as last time.
func (k *Manager) record(f *failure, owner string, err error, now time.Time) {
	if err == nil {
		*f = failure{}
		return
	}

	if f.Error == "" {
		f.Since = now
	}

	if text := err.Error(); text != f.Error {
		f.Owner = owner
		f.Error = text
		if owner != "" {
			text = owner + ": " + text
		}
		k.options.Log(text)
	}
}

func (k *Manager) publishProblems() {
	all := slices.Concat(k.vmacs.problems(), k.addresses.problems(), k.routes.problems())
	for _, f := range []failure{k.filterFailure, k.sweepFailure} {
		if f.Error != "" {
			all = append(all, Problem(f))
		}
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	k.problems = all
}

func (l *ledger[T]) problems() (all []Problem) {
	for i, it := range slices.Concat(l.stale, l.wanted) {
		if it.failure.Error != "" && (it.tracked || i < len(l.stale)) {
			all = append(all, Problem(it.failure))
		}
	}
	return all
}
