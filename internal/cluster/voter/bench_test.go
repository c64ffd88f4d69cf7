package voter_test

import (
	"context"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

// BenchmarkHold reports the time of a lock and its release as a multiple of that of etcd's own mutex, on three voters.
// The two take turns, so that both meet the same disk.
func BenchmarkHold(b *testing.B) {
	s := newSite(b)
	s.start(s.options())
	c := s.client()
	s.join(c)
	s.join(c)
	own, err := clientv3.New(clientv3.Config{Endpoints: s.endpoints[:1], TLS: s.config, Logger: zap.NewNop()})
	must.NoError(b, err)
	defer own.Close()

	type turn func(context.Context) error
	timeOf := func(b *testing.B, contenders []turn) time.Duration {
		start := time.Now()
		var all sync.WaitGroup
		for _, take := range contenders {
			all.Go(func() {
				for range 10 {
					if err := take(b.Context()); err != nil {
						b.Error(err)
					}
				}
			})
		}

		all.Wait()
		return time.Since(start)
	}
	for name, count := range map[string]int{"alone": 1, "ten": 10} {
		b.Run(name, func(b *testing.B) {
			var ours, theirs []turn
			for range count {
				lease, err := c.Grant(b.Context(), time.Minute)
				must.NoError(b, err)
				defer lease.Detach()

				ours = append(ours, func(ctx context.Context) error {
					h, err := store.Hold(ctx, c, lease, name, store.HoldOptions{})
					if err != nil {
						return err
					}
					return h.Release(ctx)
				})

				session, err := concurrency.NewSession(own)
				must.NoError(b, err)
				defer session.Close()

				theirs = append(theirs, func(ctx context.Context) error {
					m := concurrency.NewMutex(session, name)
					if err := m.Lock(ctx); err != nil {
						return err
					}
					return m.Unlock(ctx)
				})
			}

			var hold, mutex time.Duration
			for b.Loop() {
				hold += timeOf(b, ours)
				mutex += timeOf(b, theirs)
			}

			b.ReportMetric(float64(hold)/float64(mutex), "x-mutex")
		})
	}
}
