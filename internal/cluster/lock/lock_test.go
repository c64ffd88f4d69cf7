package lock

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func newManager(t *testing.T, s store.Store, machine string) *Manager {
	m := NewManager(s, machine)
	t.Cleanup(m.Close)
	return m
}

func acquire(t *testing.T, from Locker, r Request) Lock {
	t.Helper()
	l, err := from.Acquire(t.Context(), r)
	must.NoError(t, err)
	return l
}

func TestTimeoutSaysWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memory.New()
		m := newManager(t, server.Client(), "web1")
		l := acquire(t, m, Request{Name: "job", Owner: Owner{User: "root", PID: 7, Program: "tar\x1b[2J"}})
		defer l.(*managerLock).Abandon()

		for _, wait := range []time.Duration{0, time.Second} {
			_, err := m.Acquire(t.Context(), Request{Name: "job", Wait: wait})
			if !errors.Is(err, ErrBusy) || !strings.HasSuffix(err.Error(), "tar [2J (process 7 of root on web1)") {
				t.Errorf("waiting %v for a held lock: %v", wait, err)
			}
		}

		server.Down(true)
		for _, wait := range []time.Duration{0, time.Second, time.Minute} {
			if _, err := m.Acquire(t.Context(), Request{Name: "job", Wait: wait}); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("waiting %v without a quorum: %v", wait, err)
			}
		}
	})
}

func TestWaiterOutlastsLostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memory.New()
		first := acquire(t, newManager(t, server.Client(), "web1"), Request{Name: "job"})
		time.AfterFunc(time.Second, func() { server.Down(true) })
		time.AfterFunc(time.Minute, func() { server.Down(false) })

		second := acquire(t, newManager(t, server.Client(), "web2"), Request{Name: "job", Wait: Forever})
		if second.Token() <= first.Token() || first.Until().After(time.Now()) {
			t.Errorf("token %d follows %d, which is held until %v", second.Token(), first.Token(), first.Until())
		}

		must.NoError(t, second.Release(t.Context()))
	})
}

// serve returns the socket of a server on a new store.
func serve(ctx context.Context, t *testing.T, limits Limits) (string, store.Store) {
	s := memory.New().Client()
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	must.NoError(t, err)

	m := newManager(t, s, "web1")
	go func() { _ = Serve(ctx, l, m, func() Limits { return limits }) }()
	return socket, s
}

func TestSocket(t *testing.T) {
	socket, s := serve(t.Context(), t, Limits{Locks: 2, Rate: 10000})
	c := NewClient(socket)

	const name = "../mariadb/primary 订单"
	first := acquire(t, c, Request{Name: name, Owner: Owner{User: "another", Program: "php"}})
	if left := time.Until(first.Until()); left <= 0 || left > TTL {
		t.Errorf("the lock is held for %v", left)
	}

	all, _ := s.List(t.Context(), "")
	if len(store.Holders(all)) != 1 || !strings.HasPrefix(all.Values[0].Key, "lock/..%2Fmariadb%2F") {
		t.Errorf("the store has %+v", all.Values)
	}
	if _, err := c.Acquire(t.Context(), Request{Name: name, Shared: true}); !errors.Is(err, ErrBusy) {
		t.Fatalf("a held lock: %v", err)
	}

	next := make(chan Lock)
	go func() {
		l, _ := c.Acquire(t.Context(), Request{Name: name, Wait: Forever})
		next <- l
	}()

	var holders []Holder
	must.Eventually(t, "one waits", func() bool {
		holders, _ = c.List(t.Context())
		return len(holders) == 2
	})

	h := holders[0]
	if h.Name != name || h.User != UserName(os.Getuid()) || h.PID != os.Getpid() || h.Program != "php" || !holders[1].Waiting {
		t.Errorf("listed %+v", holders)
	}
	if _, err := c.Acquire(t.Context(), Request{Name: "third"}); !errors.Is(err, ErrLimit) {
		t.Errorf("a third lock of two: %v", err)
	}

	must.NoError(t, first.Release(t.Context()))
	second := <-next
	if second.Token() <= first.Token() {
		t.Errorf("token %d follows %d", second.Token(), first.Token())
	}

	must.NoError(t, second.Release(t.Context()))
}

func TestBadRequests(t *testing.T) {
	socket, s := serve(t.Context(), t, Limits{Locks: 10, Rate: 10000})
	for _, query := range []string{"", "name=a&wiat=0", "name=a&wait=-1", "name=a&name=b", "name=%00", "name=a&shared=maybe", "name=" + strings.Repeat("a", 201)} {
		conn, err := net.Dial("unix", socket)
		must.NoError(t, err)
		fmt.Fprintf(conn, "POST /v1/locks?%s HTTP/1.0\r\n\r\n", query)

		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		must.NoError(t, err)
		conn.Close()
		if response.StatusCode != http.StatusBadRequest {
			t.Errorf("%q: %s", query, response.Status)
		}
	}

	if all, _ := s.List(t.Context(), ""); all.Version != 1 {
		t.Errorf("the store has changed: %+v", all)
	}
}

func TestRateLimit(t *testing.T) {
	socket, _ := serve(t.Context(), t, Limits{Locks: 10, Rate: 1})
	c := NewClient(socket)
	must.Eventually(t, "a request is refused", func() bool {
		_, err := c.List(t.Context())
		return errors.Is(err, ErrLimit)
	})
}

func TestStoppedAgentLeavesLocksToExpire(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	socket, s := serve(ctx, t, Limits{Locks: 10, Rate: 10})
	l := acquire(t, NewClient(socket), Request{Name: "job"})

	stop()
	<-l.Lost()
	if _, err := newManager(t, s, "web2").Acquire(t.Context(), Request{Name: "job", Wait: 50 * time.Millisecond}); !errors.Is(err, ErrBusy) {
		t.Errorf("while the holder stops: %v", err)
	}
}
