package notify

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// TestLongRunningScript: a real server's slow script doesn't delay a virtual router's.
func TestLongRunningScript(t *testing.T) {
	t.Parallel()

	master := filepath.Join(t.TempDir(), "master")
	slow := &syntax.Script{
		Command: []string{"/bin/sh", "-c", "until [ -e " + master + " ]; do sleep 0.05; done"},
		User:    must.UserName(),
	}
	n, _ := newNotifier(&config.Config{})
	defer n.Close(time.Minute)

	n.Emit(event("DOWN", &config.RealServer{NotifyDown: slow}, nil))
	n.Emit(status.Event{Kind: status.KindVRRP, State: "MASTER", Instance: "VI_1", Origin: status.Origin{Instance: &vrrpconf.Instance{
		Notify: vrrpconf.Notify{Master: &syntax.Script{Command: []string{"touch", master}, User: must.UserName()}},
	}}})

	must.Eventually(t, "notify_master", func() bool {
		_, err := os.Stat(master)
		return err == nil
	})
}

// TestKeyedQueue: jobs for one object run in order, and jobs for different objects concurrently, up to the limit.
func TestKeyedQueue(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		n, _ := newNotifier(&config.Config{})
		begin := time.Now()
		ended := make(chan string, queueLength)
		job := func(name string) func(context.Context) {
			return func(context.Context) {
				time.Sleep(20 * time.Second)
				ended <- fmt.Sprintf("%s at %v", name, time.Since(begin))
			}
		}

		all := newKeyedQueue("test")
		for _, name := range []string{"a 1", "a 2", "a 3", "b 1"} {
			n.enqueueKeyed(all, name[:1], job(name))
			time.Sleep(time.Second)
		}

		time.Sleep(time.Hour)
		var got []string
		for range len(ended) {
			got = append(got, <-ended)
		}

		if diff := cmp.Diff([]string{"a 1 at 20s", "b 1 at 23s", "a 2 at 40s", "a 3 at 1m0s"}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}

		for i := range maxParallelScripts + 1 {
			n.enqueueKeyed(all, fmt.Sprint(i), job("many"))
		}

		time.Sleep(21 * time.Second)
		if len(ended) != maxParallelScripts {
			t.Errorf("%d were done at once, want %d", len(ended), maxParallelScripts)
		}

		n.Close(time.Minute)
		if len(ended) != maxParallelScripts+1 || len(all.waiting) != 0 {
			t.Errorf("%d were done, and %d objects are still known", len(ended), len(all.waiting))
		}
	})
}
