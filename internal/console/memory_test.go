package console

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// These tests measure the whole process, so they don't run in parallel.

func memory() (m runtime.MemStats) {
	runtime.GC()
	runtime.GC() // pools take two
	runtime.ReadMemStats(&m)
	return m
}

// TestSlowHashMemory checks that unknown users cost a whole hash each, and that their hashes don't overlap.
func TestSlowHashMemory(t *testing.T) {
	tier.Slow(t)

	const logins, block = 5, 64 << 20
	c := &Console{now: time.Now, cost: defaultCost}
	l := newLane()
	before := memory()

	var all sync.WaitGroup
	for i := range logins {
		all.Go(func() {
			right, err := c.verify(t.Context(), place{l, fmt.Sprint(i)}, passwordHash{}, "")
			if right || err != nil {
				t.Errorf("an unknown user: %v, %v", right, err)
			}
		})
	}

	all.Wait()
	after := memory()
	equal(t, "hashes", logins, (after.TotalAlloc-before.TotalAlloc)/block)
	if grown := (int64(after.HeapSys) - int64(before.HeapSys)) / block; grown > 3 { // address space, which may be fragmented
		t.Errorf("the heap has grown by %d blocks", grown)
	}
}

// TestSlowAnHourLeaksNothing has one reader follow 3,600 updates, while others come and go every 10 of them.
func TestSlowAnHourLeaksNothing(t *testing.T) {
	tier.Slow(t)

	s := newSite(t)
	wall := s.admin().add("wall", control.Reader)
	stream := wall.open("GET /v1/stream", nil)
	defer stream.Close()

	updates := bufio.NewScanner(stream)
	run := func(seconds int) {
		for second := range seconds {
			if !updates.Scan() {
				t.Fatal("the stream has ended: ", updates.Err())
			}

			s.pass(time.Second)
			if second%10 == 0 {
				s.comeAndGo(wall, second%120 == 0)
			}
		}

		must.Eventually(t, "only one stream is open", func() bool { return s.streams.Load() == 1 })
	}

	usage := func() (heap, goroutines, files int) {
		open, _ := os.ReadDir("/proc/self/fd")
		return int(memory().HeapAlloc), runtime.NumGoroutine(), len(open)
	}

	run(120)
	heap, goroutines, files := usage()
	run(3600)

	var h, g, f int
	defer func() {
		t.Logf("heap %d to %d bytes, goroutines %d to %d, files %d to %d", heap, h, goroutines, g, files, f)
	}()

	must.Eventually(t, "all is given back", func() bool {
		h, g, f = usage()
		return h < heap+256<<10 && g <= goroutines && f <= files
	})

	s.pass(sessionLife)
	must.Eventually(t, "sessions and failures are forgotten", func() bool {
		s.limits.mu.Lock()
		defer s.limits.mu.Unlock()
		return len(s.limits.until)+len(s.sessions.list(func(*session) bool { return true })) == 0
	})
}

// comeAndGo opens the stream in a new connection, and cuts that off.
func (s *site) comeAndGo(user *browser, logIn bool) {
	b := s.browser()
	if logIn {
		b.logIn("wrong_login", "admin", "typo").logIn("ok", "admin", password)
	} else {
		b.Jar = user.Jar
	}

	b.header.Set("Connection", "close")
	stream := b.open("GET /v1/stream", nil)
	equal(s.t, "status", 200, b.last.StatusCode)
	stream.Close()
	b.CloseIdleConnections()
}

func TestConnectionsOfOneAddress(t *testing.T) {
	s := newSite(t)
	for range connectionsPerSource {
		conn, err := net.Dial("tcp", s.host)
		must.NoError(t, err)
		defer conn.Close()
	}

	equal(t, "one more gets through", false, s.shakes("self-signed.pem", 0))
	s.admin().reads("ok")
}
