package daemon

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"
)

// A Failure is why a part can't do its job. A part whose Status returns a *Failure is shown as
// failed, but is not restarted.
type Failure struct {
	Reason string
	Since  time.Time
}

// guard calls f, which runs the named method of the part. If f panics, the part counts as failed until the next call of
// that method succeeds. guard reports whether f returned normally.
func (r *runner) guard(method string, f func()) (ok bool) {
	defer func() {
		fault := recover()

		r.mu.Lock()
		_, known := r.panics[method]
		if ok {
			delete(r.panics, method)
		} else if !known {
			r.panics[method] = Failure{Reason: fmt.Sprintf("%s panicked: %v", method, fault), Since: time.Now()}
		}
		r.mu.Unlock()

		if !ok && !known { // Status is called every second, so only the first panic is an event
			r.emit(Event{
				State:   "FAILED",
				Level:   slog.LevelError,
				Message: fmt.Sprintf("%s panicked: %v\n%s", method, fault, debug.Stack()),
			})
		}
	}()

	f()
	return true
}

// markFailure shows a running part as failed if one of its methods has panicked, or if it reports a Failure itself.
func (r *runner) markFailure(s *PartStatus) {
	r.mu.Lock()
	defer r.mu.Unlock()

	failure, _ := s.Status.(*Failure)
	if failure != nil {
		s.Status = nil
	}

	for _, f := range r.panics {
		if failure == nil || f.Since.Before(failure.Since) {
			failure = &f
		}
	}

	if failure != nil && s.State == "running" {
		s.State = "failed"
		s.Error = failure.Reason
		s.Since = failure.Since
	}
}
