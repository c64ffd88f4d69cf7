package store

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// timeouts bound the waits of a store on another machine.
type timeouts struct {
	stall time.Duration // without a byte, before a connection counts as broken
	flush time.Duration // the same, while the server puts a whole file on its disk
	retry time.Duration // after the first failure, before a step is given up
}

var defaultTimeouts = timeouts{stall: 30 * time.Second, flush: 10 * time.Minute, retry: 2 * time.Minute}

// A temporaryError is a failure that another attempt may not have, such as a broken connection.
type temporaryError struct{ error }

func (e temporaryError) Unwrap() error { return e.error }

func isTemporary(err error) bool {
	_, is := errors.AsType[temporaryError](err)
	return is
}

// A retrier retries the operations of one store. It retries only if the server was working before: a wrong address
// fails at once, and so does the cleanup after an operation that was given up.
type retrier struct {
	timeouts
	working atomic.Bool
}

// do runs step until it returns anything but a temporaryError, or the time is up.
func (r *retrier) do(ctx context.Context, step func() error) error {
	err := step()
	if isTemporary(err) && r.working.Load() {
		err = r.repeat(ctx, err, step)
	}

	switch {
	case err == nil:
		r.working.Store(true)
	case ctx.Err() != nil:
		return ctx.Err()
	case isTemporary(err):
		r.working.Store(false)
	}

	return err
}

func (r *retrier) repeat(ctx context.Context, err error, step func() error) error {
	deadline := time.Now().Add(r.retry)
	for pause := 100 * time.Millisecond; isTemporary(err); pause = min(2*pause, 10*time.Second) {
		if time.Now().After(deadline) {
			return fmt.Errorf("gave up after trying for %v: %w", r.retry, err)
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}

		err = step()
	}

	return err
}

func errStalled(after time.Duration) error {
	return temporaryError{fmt.Errorf("the server stalled for %v", after)}
}
