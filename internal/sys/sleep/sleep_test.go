package sleep

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()

		begin := time.Now()
		if err := For(ctx, time.Second); err != nil || time.Since(begin) != time.Second {
			t.Errorf("within the deadline: %v after %v, want nil after 1s", err, time.Since(begin))
		}

		err := For(ctx, time.Hour)
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(begin) != 3*time.Second {
			t.Errorf("beyond the deadline: %v after %v, want the context's error after 3s", err, time.Since(begin))
		}
	})
}
