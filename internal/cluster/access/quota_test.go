package access

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

func TestMemberCannotFillEtcd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const others = "director database proxy witness"
		s := newSite(t)
		begin := time.Now()

		n := 0
		for ; n < 100; n++ {
			key := fmt.Sprint("lock/a/", n)
			if s.policy.Check(t.Context(), s.ids["server"], s, put(key, 1, make([]byte, 128<<10-len(key)-overhead)...)) != nil {
				break
			}
			s.values[key] = nil
		}

		if took := time.Since(begin).Round(time.Second); n != 48 || took != 8*time.Second {
			t.Errorf("it stored %d values in %v, want 48 in 8s", n, took)
		}

		hurried, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()

		if err := s.policy.Check(hurried, s.ids["server"], s, put("lock/a/0", 1, make([]byte, 9000)...)); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("a write that can't wait: got %v", err)
		}

		more := []any{put("lock/b/1", 1), &pb.LeaseGrantRequest{ID: 1}}
		s.allows(all, put("lock/a/0", 1), del("lock/a/0", ""))
		s.allows(others, more...)
		clear(s.values)
		s.allows(others, more...)
		time.Sleep(inFlight)
		s.allows(all, more...)

		s.full = true
		s.allows("director", more...)
		s.allows(all, del("lock/a/0", ""))
	})
}

func TestQuotaForgetsOnlyWhatIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := quota{total: 7, items: map[item]usage{{lease: 1}: {size: 1}, {lease: 2}: {size: 2}, {key: "new"}: {4, time.Now()}}}
		q.prune(t.Context(), &fakeData{err: store.ErrUnavailable})
		q.prune(t.Context(), &fakeData{leases: map[int64]bool{1: true}})
		if q.total != 5 || len(q.items) != 2 {
			t.Errorf("got %d bytes in %v, want lease 1 and the new key", q.total, q.items)
		}
	})
}
