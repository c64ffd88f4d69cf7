package offer

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/agents"
)

func TestLifeOfAnOffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		web := c.Add("web1", cluster.Server)
		began := time.Now()

		host := daemon.Host{Log: slog.New(slog.DiscardHandler), State: t.TempDir()}
		start := func() (*part, func()) {
			p := newPart(host, func() (*cluster.Session, error) { return c.Reopen(web), nil })
			p.every = 30 * time.Second
			p.Set(settings{names: []string{"web"}})

			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = p.Run(ctx) })

			return p, func() {
				cancel()
				running.Wait()
			}
		}

		var registry *agents.Registry
		want := func(step, state string) (s discovery.Server) {
			t.Helper()

			time.Sleep(2 * retryAfter)
			registry, _ = agents.New(c.Director(), t.TempDir()) // a new one knows only what the store has
			got := "none"
			for listing := range registry.Watch(t.Context(), "web") {
				for _, s = range listing.Servers {
					got = fmt.Sprintf("%s since %v away %t", s.By, s.Since.Sub(began), s.Away)
				}
				break
			}

			if got != state {
				t.Fatalf("%s: got %q, want %q", step, got, state)
			}

			return s
		}

		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}

		const here = "web1 since 0s away false"

		p, stop := start()
		want("start", here)
		_, err := web.Store().Commit(t.Context(), store.Txn{Delete: []string{agents.Key(web.Self().ID)}})
		check(err)
		want("the store has lost it", here)
		time.Sleep(p.every)
		if s := want("later", here); time.Since(s.Seen) > p.every/2 {
			t.Errorf("last confirmed %v ago", time.Since(s.Seen))
		}

		_, err = p.markAway(t.Context(), true)
		check(err)
		stop()
		want("shutdown", "web1 since 0s away true")
		p, stop = start()
		check(registry.Forget(t.Context(), "web", want("boot", here)))
		_, err = p.markAway(t.Context(), true)
		check(err)
		want("forgotten", "none")
		stop()
		p, stop = start()
		want("restart", here)
		stop()
		check(p.Remove())
		want("block removed", "none")
	})
}
