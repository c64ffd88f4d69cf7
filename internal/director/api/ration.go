package api

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// readersShare means that the role read may keep a rationed function busy for one part in so many of the time.
	readersShare = 5
	// readersBurst is how much work the role gets before that applies, so that a few questions in a row don't wait.
	readersBurst = 10 * time.Second
)

// rationed is oneAtATime for a function that takes seconds of CPU time. Callers with the role read also wait for their
// share, so that they can't keep a core from the packets. Higher roles pass the waiting readers.
func rationed[In, Out any](f func(context.Context, In) (Out, error)) func(context.Context, In) (Out, error) {
	run := oneAtATime(f)

	var paidOff time.Time // when the readers' work so far is within their share
	runForReader := oneAtATime(func(ctx context.Context, in In) (none Out, _ error) {
		earliest := paidOff.Add(-readersShare * readersBurst)
		select {
		case <-time.After(time.Until(earliest)):
		case <-ctx.Done():
			return none, ctx.Err()
		}

		start := time.Now()
		if paidOff.Before(start) {
			paidOff = start
		}

		out, err := run(ctx, in)
		paidOff = paidOff.Add(readersShare * time.Since(start))
		return out, err
	})

	return func(ctx context.Context, in In) (Out, error) {
		if control.CallerOf(ctx).Role == control.Reader {
			return runForReader(ctx, in)
		}
		return run(ctx, in)
	}
}
