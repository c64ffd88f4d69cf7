package discovery

import (
	"context"
	"iter"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Poll is the Watch of a registry that has to be asked. read returns a listing, or nil if nothing
// has changed, and the pause until its next call.
func Poll(ctx context.Context, read func() (*Listing, time.Duration)) iter.Seq[Listing] {
	return func(yield func(Listing) bool) {
		for {
			l, pause := read()
			if ctx.Err() != nil {
				return
			}
			if l != nil && !yield(*l) {
				return
			}
			if sleep.For(ctx, pause) != nil {
				return
			}
		}
	}
}
