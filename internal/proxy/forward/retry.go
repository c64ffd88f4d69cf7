package forward

import (
	"errors"
	"io"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// outcomeOf returns what the result of an attempt says about its server.
func outcomeOf(err error) upstream.Outcome {
	switch {
	case err == nil || errors.Is(err, errRetryStatus):
		return upstream.Answered
	case errors.As(err, new(connectError)):
		return upstream.Refused
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE):
		return upstream.Lost
	}
	return upstream.Failed
}

// repeatable reports whether the request may be sent again although a server may have got it.
func (x *exchange) repeatable() bool {
	method := x.attempt.r.Method
	return (method == http.MethodGet || method == http.MethodHead) && !x.in.streamed
}

// retry picks the server for another attempt, if that is safe. A malformed response is not retried.
func (x *exchange) retry(err error) {
	switch a := &x.attempt; {
	case a.outcome == upstream.Refused && !x.in.streamed:
		x.moveOn()
	case a.outcome == upstream.Lost && x.repeatable():
		x.repeat(a.server.RetryLost)
	case a.outcome == upstream.Failed && x.repeatable() && (!a.received || errors.Is(err, os.ErrDeadlineExceeded)):
		x.repeat(a.servers.Retry)
	}
}

// moveOn picks another server after a failed connect. Beyond the pool's Retries, it leaves out the servers that are known
// to refuse, and it gives up after the rule's timeout.
func (x *exchange) moveOn() {
	a := &x.attempt
	if a.firstRefusal.IsZero() {
		a.firstRefusal = time.Now()
	}
	if x.Retries < a.pool.Retries || a.pool.Retries > 0 && time.Since(a.firstRefusal) < x.timeout {
		a.pick.OnlyAccepting = x.Retries >= a.pool.Retries
		x.pickAnother()
	}
}

// repeat picks another server for a request that one has got, if the pool's Retries and the budget allow it. It reports
// whether there is one.
func (x *exchange) repeat(budget func() bool) bool {
	a := &x.attempt
	if a.repeats >= a.pool.Retries || a.r.Context().Err() != nil || !budget() {
		return false
	}
	a.repeats++
	return x.pickAnother()
}

// pickAnother reports whether the pool has another server for the request, and takes a slot there.
func (x *exchange) pickAnother() bool {
	a := &x.attempt
	if a.r.Context().Err() != nil {
		return false
	}
	a.pick.Tried = append(a.pick.Tried, a.server)
	a.next, _ = a.servers.Pick(a.r.Context(), a.pick)
	return a.next != nil
}
