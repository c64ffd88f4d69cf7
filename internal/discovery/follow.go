package discovery

import (
	"context"
	"iter"
	"math/rand/v2"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// The pause after a failed attempt doubles from firstPause to longestPause. Up to half of it is
// left out at random, so that directors don't return to a registry all at once.
const (
	firstPause   = 250 * time.Millisecond
	longestPause = 4 * time.Second
)

// Follow implements Registry.Watch for a registry that sends its changes. It calls attempt again
// and again, with pauses, until ctx ends. An attempt calls send on its own goroutine. Its error is
// yielded as Failed; nil just asks for the next one.
func Follow(ctx context.Context, attempt func(ctx context.Context, send func(Listing)) error) iter.Seq[Listing] {
	return func(yield func(Listing) bool) {
		ctx, stop := context.WithCancel(ctx)
		defer stop()

		send := func(l Listing) {
			if ctx.Err() == nil && !yield(l) {
				stop()
			}
		}

		for pause := firstPause; ctx.Err() == nil; pause = min(2*pause, longestPause) {
			begin := time.Now()
			err := attempt(ctx, send)
			if err != nil {
				send(Failed(err))
			}

			if time.Since(begin) > longestPause { // it has worked, or has waited by itself
				pause = firstPause
			}

			_ = sleep.For(ctx, pause-rand.N(pause/2))
		}
	}
}
