// Package sleep waits for a time or for a shared tick, unless a context ends first.
package sleep

import (
	"context"
	"time"
)

// For waits for d. If ctx ends first, it returns ctx's error at once.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
