// Package storetest checks that an implementation keeps the contract of store.Store.
package storetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// longLease does not expire during a test.
const longLease = 10 * time.Minute

// Run runs the checks on an empty store.
func Run(t *testing.T, s store.Store) {
	for name, check := range map[string]func(*testing.T, store.Store){
		"transactions": transactions, "watch": watch, "leases": leases, "queue": queue, "exclusion": exclusion, "resume": resume,
		"claims": claims,
	} {
		t.Run(name, func(t *testing.T) { check(t, s) })
	}
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func want(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func text(s store.State) string {
	var pairs []string
	for _, v := range s.Values {
		pairs = append(pairs, v.Key+"="+string(v.Data))
	}
	return strings.Join(pairs, " ")
}

func grant(t *testing.T, s store.Store) *store.Lease {
	t.Helper()
	l := must(s.Grant(t.Context(), longLease))(t)
	t.Cleanup(l.Detach)
	return l
}

func transactions(t *testing.T, s store.Store) {
	ctx := t.Context()
	first := must(store.Put(ctx, s, "txn/a", []byte("1"), 0))(t)
	must(store.Put(ctx, s, "txn0", []byte("beside the prefix"), 0))(t)

	_, err := s.Commit(ctx, store.Txn{
		If:     map[string]store.Version{"txn/a": 0},
		Put:    map[string][]byte{"txn/c": nil},
		Delete: []string{"txn/a"},
	})

	want(t, "a failed condition", err, store.ErrChanged)
	after := must(s.Commit(ctx, store.Txn{
		If:   map[string]store.Version{"txn/a": first, "txn/b": 0},
		Put:  map[string][]byte{"txn/b": []byte("3"), "txn/a": []byte("2")},
		List: "txn/",
	}))(t)

	if got := text(after); got != "txn/a=2 txn/b=3" {
		t.Errorf("after the transaction: %s", got)
	}

	v := must(s.Get(ctx, "txn/a"))(t)
	if v.Created != first || v.Version != after.Version || v.Version <= first {
		t.Errorf("got %+v, want it created at %d and changed at %d", v, first, after.Version)
	}

	want(t, "deleting an old version", store.Delete(ctx, s, "txn/a", first), store.ErrChanged)
	want(t, "deleting", store.Delete(ctx, s, "txn/a", after.Version), nil)

	if v := must(s.Get(ctx, "txn/a"))(t); v.Version != 0 {
		t.Errorf("a deleted key: %+v", v)
	}
}

func watch(t *testing.T, s store.Store) {
	steps := []struct {
		want string
		next store.Txn
	}{
		{"", store.Txn{Put: map[string][]byte{"watch/b": []byte("1"), "watched": nil}}},
		{"watch/b=1", store.Txn{Put: map[string][]byte{"watch/a": []byte("2"), "watch/b": []byte("3")}}},
		{"watch/a=2 watch/b=3", store.Txn{Delete: []string{"watch/a"}}},
		{"watch/b=3", store.Txn{}},
	}

	for state := range s.Watch(t.Context(), "watch/") {
		if got := text(state); got != steps[0].want || state.Err != nil {
			t.Fatalf("got %q, %v; want %q", got, state.Err, steps[0].want)
		}

		must(s.Commit(t.Context(), steps[0].next))(t)
		steps = steps[1:]
		if len(steps) == 0 {
			return
		}
	}

	t.Fatal("the watch has ended")
}

func leases(t *testing.T, s store.Store) {
	ctx := t.Context()
	l := grant(t, s)
	put := store.Txn{Put: map[string][]byte{"lease/a": nil}, Lease: l.ID()}
	version := must(s.Commit(ctx, put))(t).Version

	want(t, "revoking", l.Revoke(ctx), nil)
	want(t, "revoking again", l.Revoke(ctx), nil)
	want(t, "waiting for the key to go", s.Await(ctx, "lease/a", version), nil)

	_, err := s.Commit(ctx, put)
	want(t, "using a revoked lease", err, store.ErrLeaseLost)
	_, err = s.Resume(ctx, l.ID())
	want(t, "resuming a revoked lease", err, store.ErrLeaseLost)
}

// awaitQueue waits until the contenders for "queue/a" are as in want, where a dot marks one that waits.
func awaitQueue(t *testing.T, s store.Store, want string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var got string
	for state := range s.Watch(ctx, "queue/a/") {
		got = ""
		for _, h := range store.Holders(state) {
			if h.Name == "queue/a" {
				got += string(h.Data) + map[bool]string{true: "."}[h.Waiting]
			}
		}

		if got == want {
			return
		}
	}

	t.Fatalf("the queue is %q, want %q", got, want)
}

func queue(t *testing.T, s store.Store) {
	ctx := t.Context()
	must(store.Hold(ctx, s, grant(t, s), "queue/a/b", store.HoldOptions{}))(t) // another name with the same prefix

	contend := func(ctx context.Context, data string, shared bool) <-chan *store.Held {
		result := make(chan *store.Held, 1)
		l := grant(t, s)
		go func() {
			h, _ := store.Hold(ctx, s, l, "queue/a", store.HoldOptions{Data: []byte(data), Shared: shared})
			result <- h
		}()

		return result
	}

	r := <-contend(ctx, "r", true)
	q := <-contend(ctx, "q", true)
	w := contend(ctx, "W", false)

	awaitQueue(t, s, "rqW.")
	impatient, giveUp := context.WithCancel(ctx)
	defer giveUp()

	x := contend(impatient, "X", false)
	awaitQueue(t, s, "rqW.X.")
	late := contend(ctx, "s", true)
	awaitQueue(t, s, "rqW.X.s.")

	_, err := store.Hold(ctx, s, grant(t, s), "queue/a", store.HoldOptions{
		Data:   []byte("n"),
		Shared: true,
		NoWait: true,
	})

	if busy, ok := errors.AsType[*store.BusyError](err); !ok || len(busy.Ahead) != 5 {
		t.Fatalf("without waiting: got %v, want five ahead", err)
	}

	giveUp()
	if <-x != nil {
		t.Fatal("a contender that gave up has the name")
	}

	want(t, "releasing", q.Release(ctx), nil)
	awaitQueue(t, s, "rW.s.")

	if len(w)+len(late) > 0 {
		t.Fatal("a contender has the name too early")
	}

	want(t, "deleting a holder's key", store.Delete(ctx, s, r.Key, r.Version), nil)
	<-r.Lost()
	writer := <-w
	want(t, "releasing", writer.Release(ctx), nil)

	if last := <-late; q.Token >= writer.Token || writer.Token >= last.Token {
		t.Errorf("tokens %d, %d, %d don't grow", q.Token, writer.Token, last.Token)
	}
}

func exclusion(t *testing.T, s store.Store) {
	var inside, lastToken atomic.Int64
	turn := func(l *store.Lease) error {
		h, err := store.Hold(t.Context(), s, l, "exclusion", store.HoldOptions{})
		if err != nil {
			return err
		}

		others := inside.Add(1) - 1
		before := lastToken.Swap(h.Token)
		_, err = s.Commit(t.Context(), store.Txn{If: map[string]store.Version{h.Key: h.Version}})
		inside.Add(-1)

		if others > 0 || before >= h.Token {
			err = fmt.Errorf("%d other holders, token %d after %d", others, h.Token, before)
		}

		return errors.Join(err, h.Release(t.Context()))
	}

	var all sync.WaitGroup
	for range 5 {
		l := grant(t, s)
		all.Go(func() {
			for range 5 {
				if err := turn(l); err != nil {
					t.Error(err)
				}
			}
		})
	}

	all.Wait()
}

func resume(t *testing.T, s store.Store) {
	before := grant(t, s)
	before.Detach()

	after := must(s.Resume(t.Context(), before.ID()))(t)
	defer after.Detach()

	if after.ID() != before.ID() || after.Until().Before(before.Until()) {
		t.Errorf("lease %d lasts until %v, want %d until after %v", after.ID(), after.Until(), before.ID(), before.Until())
	}
}

func claims(t *testing.T, s store.Store) {
	ctx := t.Context()
	options := store.HoldOptions{NoWait: true, Delay: longLease}
	first := must(store.Hold(ctx, s, grant(t, s), "claim", options))(t)

	first.Abandon()
	want(t, "revoking", first.Lease().Revoke(ctx), nil)

	_, err := store.Hold(ctx, s, grant(t, s), "claim", options)
	busy, ok := errors.AsType[*store.BusyError](err)
	if !ok || !busy.Ahead[0].Lapsed || busy.Ahead[0].Token != first.Token {
		t.Fatalf("after the holder's lease: got %#v, want the lapsed holder ahead", err)
	}

	want(t, "sweeping", store.Sweep(ctx, s, busy.Ahead, 0), nil)
	second := must(store.Hold(ctx, s, grant(t, s), "claim", options))(t)
	want(t, "releasing", second.Release(ctx), nil)

	if left := text(must(s.List(ctx, "claim/"))(t)); left != "" {
		t.Errorf("keys are left: %s", left)
	}
}
