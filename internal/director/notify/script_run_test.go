package notify

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
)

// TestLongScripts: a script that runs for long is not killed, and holds back the next one for a minute at most.
func TestLongScripts(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		n, _ := newNotifier(&config.Config{})
		var started, killed atomic.Int32
		enqueue := func() {
			n.enqueueKeyed(n.routers, "VI_1", func(ctx context.Context) {
				n.runInOrder(ctx, "endless", func(ctx context.Context) {
					started.Add(1)
					<-ctx.Done()
					killed.Add(1)
				})
			})
		}

		expect := func(after time.Duration, want string) {
			t.Helper()
			time.Sleep(after)
			if got := fmt.Sprintf("%d started, %d killed", started.Load(), killed.Load()); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}

		for range maxOverdueScripts + 1 {
			enqueue()
		}

		expect(59*time.Second, "1 started, 0 killed")
		expect(2*time.Second, "2 started, 0 killed")
		expect(24*time.Hour, "257 started, 1 killed")
		enqueue()
		enqueue() // like notify_stop
		n.Close(shutdownTimeout)
		expect(0, "259 started, 259 killed")
	})
}
