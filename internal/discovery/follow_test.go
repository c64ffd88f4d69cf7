package discovery

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := errors.New("down")
		attempts := 0
		begin := time.Now()

		for l := range Follow(t.Context(), func(ctx context.Context, send func(Listing)) error {
			attempts++
			if attempts <= 20 {
				return down
			}

			send(Listing{})
			send(Listing{}) // after the loop has ended
			<-ctx.Done()

			return ctx.Err()
		}) {
			if l.Err == nil {
				break
			} else if l.Err != down || !l.Stale {
				t.Errorf("a failure is %+v", l)
			}
		}

		if took := time.Since(begin); took < 16*longestPause/2 || took > 20*longestPause {
			t.Errorf("20 failures took %v", took)
		}
	})
}
