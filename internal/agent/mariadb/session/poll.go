package session

import (
	"context"
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// ErrTooSlow is returned by Poll when its time is up.
var ErrTooSlow = errors.New("it takes too long")

// Forever is a limit for Poll that never expires.
const Forever = time.Duration(1<<63 - 1)

// Poll calls done until it returns true or an error: every millisecond at first, slowing to every 100 ms. After limit
// it returns ErrTooSlow.
func Poll(ctx context.Context, limit time.Duration, done func() (bool, error)) error {
	for begin := time.Now(); ; {
		if ok, err := done(); ok || err != nil {
			return err
		}

		if time.Since(begin) > limit {
			return ErrTooSlow
		}

		if err := sleep.For(ctx, min(time.Millisecond+time.Since(begin)/10, 100*time.Millisecond)); err != nil {
			return err
		}
	}
}
