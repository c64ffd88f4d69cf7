package lock

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

// delay is how long a successor waits after a lease has ended.
const delay = 16500 * time.Millisecond

// A site is a store on a fake clock, whose machines contend for the lock "job".
type site struct {
	*memory.Server
	t *testing.T
}

func onSite(t *testing.T, test func(*testing.T, site)) {
	synctest.Test(t, func(t *testing.T) { test(t, site{memory.New(), t}) })
}

// hold takes the lock through a client, and abandons it when the test ends.
func (s site) hold(client store.Store, r Request) Lock {
	s.t.Helper()

	r.Name = "job"
	l := acquire(s.t, newManager(s.t, client, "web1"), r)
	s.t.Cleanup(l.(*managerLock).Abandon)
	return l
}

// holdAndCutOff takes the lock on a machine that then loses the store.
func (s site) holdAndCutOff(r Request) Lock {
	client := s.Client()
	defer client.Cut(true)
	return s.hold(client, r)
}

// try returns the error of a newcomer that waits for so long.
func (s site) try(wait time.Duration) error {
	l, err := newManager(s.t, s.Client(), "web2").Acquire(s.t.Context(), Request{Name: "job", Wait: wait})
	if err != nil {
		return err
	}
	return l.Release(s.t.Context())
}

func (s site) contenders() []store.Holder {
	state, _ := s.Client().List(s.t.Context(), prefix) // It is empty without a quorum.
	return store.Holders(state)
}

// expireAll does what etcd's leader does when it wakes from a freeze.
func (s site) expireAll() {
	for _, c := range s.contenders() {
		s.Expire(c.Lease)
	}
}

func isClosed(c <-chan struct{}) bool {
	synctest.Wait()

	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestTakeover(t *testing.T) {
	releaseSoon := func(s site, l Lock) {
		time.AfterFunc(time.Second, func() { _ = l.Release(s.t.Context()) })
	}

	for name, test := range map[string]struct {
		before func(site)
		want   time.Duration
	}{
		"release":      {func(s site) { releaseSoon(s, s.hold(s.Client(), Request{})) }, time.Second},
		"dead machine": {func(s site) { s.holdAndCutOff(Request{}) }, TTL + delay},
		"early expiry of three readers": {func(s site) {
			for range 3 {
				s.holdAndCutOff(Request{Shared: true})
			}
			s.expireAll()
		}, delay},
		"release after an early expiry": {func(s site) {
			releaseSoon(s, s.hold(s.Client(), Request{}))
			s.expireAll()
		}, time.Second},
		"no quorum when the delay ends": {func(s site) {
			s.holdAndCutOff(Request{})
			s.expireAll()
			time.AfterFunc(delay-time.Second, func() { s.Down(true) })
			time.AfterFunc(delay+950*time.Millisecond, func() { s.Down(false) })
		}, delay + time.Second},
		"damaged claim": {func(s site) {
			_, err := store.Put(s.t.Context(), s.Client(), "lock/job/1.claim", nil, 0)
			must.NoError(s.t, err)
		}, delay},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(t *testing.T, s site) {
				start := time.Now()
				test.before(s)
				must.NoError(t, s.try(time.Hour))

				if got := time.Since(start); got != test.want {
					t.Errorf("the successor waited for %v, want %v", got, test.want)
				}
				if left := s.contenders(); len(left) > 0 {
					t.Errorf("left in the store: %+v", left)
				}
			})
		})
	}
}

func TestDelayBindsThoseWhoDoNotWait(t *testing.T) {
	onSite(t, func(t *testing.T, s site) {
		l := s.holdAndCutOff(Request{Owner: Owner{User: "root", PID: 7, Program: "tar"}})
		s.expireAll()

		swept := make(chan error)
		go func() { swept <- Sweep(t.Context(), s.Client()) }()

		for _, wait := range []time.Duration{0, TTL, 0} {
			err := s.try(wait)
			if !errors.Is(err, ErrBusy) || !strings.Contains(err.Error(), "7 of root on web1), whose lease has ended") {
				t.Errorf("waiting for %v: %v", wait, err)
			}
		}

		if !isClosed(l.Lost()) {
			t.Error("the holder has not stopped")
		}

		must.NoError(t, <-swept)
		must.NoError(t, s.try(0))
	})
}

func TestHolderOutlivesEarlyExpiry(t *testing.T) {
	onSite(t, func(t *testing.T, s site) {
		l := s.hold(s.Client(), Request{})

		// The second expiry comes just before the sweeper's delay ends, which must not count for it.
		s.expireAll()
		time.AfterFunc(delay-time.Millisecond, s.expireAll)
		must.NoError(t, Sweep(t.Context(), s.Client()))

		if err := s.try(time.Minute); !errors.Is(err, ErrBusy) {
			t.Errorf("a waiter got %v", err)
		}
		if isClosed(l.Lost()) || time.Until(l.Until()) < minLeaseLeft {
			t.Errorf("the holder has lost the lock, or has only %v left", time.Until(l.Until()))
		}
		if got := s.contenders(); len(got) != 1 || got[0].Token != l.Token() || got[0].Lapsed {
			t.Errorf("the store has %+v, want token %d with a lease", got, l.Token())
		}

		must.NoError(t, l.Release(t.Context()))
		must.NoError(t, s.try(0))
	})
}

// renewsOnly is a store that goes on renewing leases while no key can be read.
type renewsOnly struct{ store.Store }

func (renewsOnly) Get(context.Context, string) (store.Value, error) {
	return store.Value{}, store.ErrUnavailable
}

func TestRenewedLeaseIsNoProof(t *testing.T) {
	onSite(t, func(t *testing.T, s site) {
		start := time.Now()
		l := s.hold(renewsOnly{s.Client()}, Request{})
		time.Sleep(TTL)

		if promised := l.Until().Sub(start); promised != TTL || !isClosed(l.Lost()) {
			t.Errorf("the lock was promised for %v, want it lost after %v", promised, TTL)
		}
	})
}

func TestDeletedLockIsLost(t *testing.T) {
	onSite(t, func(t *testing.T, s site) {
		l := s.hold(s.Client(), Request{})
		key := s.contenders()[0].Key
		_, err := s.Client().Commit(t.Context(), store.Txn{Delete: []string{key, key + store.ClaimSuffix}})
		must.NoError(t, err)
		time.Sleep(2 * time.Second)

		if !isClosed(l.Lost()) || len(s.contenders()) > 0 {
			t.Errorf("the holder goes on, or is back: %+v", s.contenders())
		}
	})
}

// olderVoter refuses claims, as a voter of Drover 0.4.0 does.
type olderVoter struct{ store.Store }

func (v olderVoter) Commit(ctx context.Context, t store.Txn) (store.State, error) {
	if len(t.PutUnleased) > 0 {
		return store.State{}, store.ErrForbidden
	}
	return v.Store.Commit(ctx, t)
}

func TestBesideOlderVersion(t *testing.T) {
	onSite(t, func(t *testing.T, s site) {
		wantDelayed := func(want bool) {
			t.Helper()
			if got, err := AllDelayed(t.Context(), s.Client()); err != nil || got != want {
				t.Errorf("AllDelayed returns %t and %v, want %t", got, err, want)
			}
		}

		newer := s.hold(s.Client(), Request{Shared: true})
		wantDelayed(true)
		older := s.hold(olderVoter{s.Client()}, Request{Shared: true})
		wantDelayed(false)

		s.Expire(s.contenders()[0].Lease)
		time.Sleep(2 * time.Second)
		if !isClosed(newer.Lost()) {
			t.Error("a holder has rejoined beside a contender that may ignore its claim")
		}

		time.Sleep(time.Minute)
		if isClosed(older.Lost()) || time.Until(older.Until()) < minLeaseLeft {
			t.Error("a lock without a claim does not last as long as its lease")
		}
	})
}

// A tenure is the time for which a contender could rely on the lock.
type tenure struct {
	shared   bool
	token    int64
	from, to time.Time
}

// contend takes the lock again and again. It relies on each promise to its end, even after the lock is lost.
func contend(ctx context.Context, m *Manager, random *rand.Rand) (history []tenure) {
	waits := []time.Duration{0, 3 * time.Second, Forever}
	for sleep.For(ctx, upTo(random, 5*time.Second)) == nil {
		r := Request{Name: "job", Shared: random.IntN(3) == 0, Wait: waits[random.IntN(len(waits))]}
		l, err := m.Acquire(ctx, r)
		if err != nil {
			continue
		}

		from := time.Now()
		time.Sleep(upTo(random, 2*TTL))

		to := l.Until()
		if time.Until(to) > 0 {
			to = time.Now()
		}

		history = append(history, tenure{r.Shared, l.Token(), from, to})
		_ = l.Release(ctx) // The machine may be cut off.
	}

	return history
}

func upTo(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(limit)))
}

// disturb ends leases early, cuts machines off and takes the quorum away, until ctx ends.
func (s site) disturb(ctx context.Context, clients []*memory.Client, random *rand.Rand) {
	for sleep.For(ctx, upTo(random, 8*time.Second)) == nil {
		s.Down(random.IntN(12) == 0)
		clients[random.IntN(len(clients))].Cut(random.IntN(3) == 0)

		for _, c := range s.contenders() {
			if random.IntN(4) == 0 {
				s.Expire(c.Lease)
			}
		}
	}
}

// randomHistory returns the tenures of five machines in half an hour of faults.
func (s site) randomHistory(seed uint64) (history []tenure) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Minute)
	defer cancel()

	var clients []*memory.Client
	results := make(chan []tenure)
	for i := range uint64(5) {
		client := s.Client()
		clients = append(clients, client)
		m := newManager(s.t, client, fmt.Sprint("web", i))
		go func() { results <- contend(ctx, m, rand.New(rand.NewPCG(seed, i+1))) }()
	}

	var sweeper sync.WaitGroup
	defer sweeper.Wait()
	sweeper.Go(func() {
		for sleep.For(ctx, 5*time.Second) == nil {
			_ = Sweep(ctx, s.Client()) // There may be no quorum.
		}
	})

	s.disturb(ctx, clients, rand.New(rand.NewPCG(seed, 0)))
	for range clients {
		history = append(history, <-results...)
	}

	return history
}

func TestNoHistoryHasTwoHolders(t *testing.T) {
	for seed := range uint64(10) {
		onSite(t, func(t *testing.T, s site) {
			history := s.randomHistory(seed)
			if len(history) < 10 {
				t.Errorf("seed %d: the lock was granted only %d times", seed, len(history))
			}

			for _, a := range history {
				for _, b := range history {
					mustFollow := a != b && a.token <= b.token && (!a.shared || !b.shared)
					if mustFollow && b.from.Before(a.to) {
						t.Fatalf("seed %d: token %d began %v before the end of %d", seed, b.token, a.to.Sub(b.from), a.token)
					}
				}
			}
		})
	}
}
