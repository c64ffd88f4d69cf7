package forward

import (
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// outcomeOf returns what the result of an attempt says about its server.
func outcomeOf(err error) upstream.Outcome {
	switch {
	case err == nil || errors.Is(err, errRetryStatus):
		return upstream.Answered
	case errors.As(err, new(connectError)):
		return upstream.Refused
	case errors.Is(err, io.EOF),
		errors.Is(err, io.ErrUnexpectedEOF),
		errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, syscall.EPIPE):
		return upstream.Lost
	}

	return upstream.Failed
}

// failure returns how the attempt's server has failed, or "" if it has not.
func (a *attempt) failure(err error) model.Failure {
	switch {
	case a.outcome == upstream.Answered || a.outcome == upstream.Canceled:
		return ""
	case a.outcome == upstream.Refused:
		return model.FailedConnect
	case errors.Is(err, os.ErrDeadlineExceeded):
		return model.FailedTimeout
	case a.outcome == upstream.Lost || !a.received:
		return model.FailedBroken
	}

	return model.FailedMalformed
}

// retriesAfter reports whether the pool tries another server after a failure.
func (p *pool) retriesAfter(f model.Failure) bool {
	if len(p.RetryWhen) == 0 {
		return f != "" && f != model.FailedMalformed
	}
	return slices.Contains(p.RetryWhen, f)
}

// repeatable reports whether the request may be sent again although a server may have got it.
func (x *exchange) repeatable() bool {
	if x.in.streamed {
		return false
	}

	methods := x.attempt.pool.RetryMethods
	switch x.attempt.r.Method {
	case http.MethodGet, http.MethodHead:
		return true
	case http.MethodPost, http.MethodPatch, "LOCK":
		// These methods are not idempotent.
		return methods == model.AllMethods
	default:
		return methods != ""
	}
}

// retry picks the server for another attempt, if that is safe and the pool wants it.
func (x *exchange) retry(err error) {
	a := &x.attempt

	// After a failed connect the server has got nothing, so any method is safe.
	if a.outcome == upstream.Refused && !x.in.streamed {
		x.retryConnect()
		return
	}

	if !a.pool.retriesAfter(a.failure(err)) || !x.repeatable() {
		return
	}

	if a.outcome == upstream.Lost {
		x.repeat(a.server.RetryLost)
	} else {
		x.repeat(a.servers.Retry)
	}
}

// retryConnect picks another server after a failed connect. Beyond the pool's Retries, it leaves out the
// servers that are known to refuse, and it gives up after the rule's timeout.
func (x *exchange) retryConnect() {
	a := &x.attempt
	if !a.pool.retriesAfter(model.FailedConnect) {
		return
	}

	if a.firstRefusal.IsZero() {
		a.firstRefusal = time.Now()
	}

	beyondRetries := x.Retries >= a.pool.Retries
	if beyondRetries {
		keepsTrying := a.pool.Retries > 0 && time.Since(a.firstRefusal) < x.timeout
		if !keepsTrying {
			return
		}
	}

	a.pick.OnlyAccepting = beyondRetries
	x.pickAnother()
}

// repeat picks the next server for a request that has already reached a server, if the pool's Retries
// and the budget allow it. It reports whether it has picked a server.
func (x *exchange) repeat(budget func() bool) bool {
	a := &x.attempt
	if a.repeats >= a.pool.Retries || a.r.Context.Err() != nil {
		return false
	}

	// The budget comes last, because the call spends from it.
	if !a.pool.NoRetryBudget && !budget() {
		return false
	}

	a.repeats++

	switch a.pool.RetryServer {
	case model.SameServer:
		return a.pickAgain(a.server) || x.pickAnother()
	case model.AnyServer:
		return x.pickAnother() || a.pickEarlier()
	}

	return x.pickAnother()
}

// pickEarlier takes the servers that the request has tried in their order. It reports whether one has a slot.
func (a *attempt) pickEarlier() bool {
	for _, s := range a.pick.Tried[a.revisited:] {
		a.revisited++
		if a.pickAgain(s) {
			return true
		}
	}

	return false
}

func (a *attempt) pickAgain(s *upstream.Server) bool {
	if s.PickAgain(s == a.server && !a.released) {
		a.next = s
	}
	return a.next != nil
}

// pickAnother reports whether the pool has another server for the request, and takes a slot there.
func (x *exchange) pickAnother() bool {
	a := &x.attempt
	if a.r.Context.Err() != nil {
		return false
	}

	a.pick.Tried = append(a.pick.Tried, a.server)
	a.next, _ = a.servers.Pick(a.r.Context, a.pick)
	return a.next != nil
}
