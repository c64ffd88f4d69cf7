package upstream

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// web returns a pool with a server for each weight. The servers are named a, b, c and so on.
func web(scheduler model.Scheduler, weights ...int) model.Pool {
	p := model.Pool{Name: "web", Scheduler: scheduler, Quorum: 1}
	for i, w := range weights {
		p.Servers = append(p.Servers, model.Server{Host: fmt.Sprintf("192.0.2.%d", i+1), Port: 80, Weight: w})
	}
	return p
}

// sorryServer is named z.
var sorryServer = &model.Server{Host: "192.0.2.26", Port: 80}

func letter(s *Server) string { return string('a' + rune(s.Addr.Addr().As4()[3]) - 1) }

func start(settings model.Pool) (*Set, *Pool) {
	s := New(Options{})
	s.Set([]model.Pool{settings})
	return s, s.Pool(settings.Name)
}

func pick(t *testing.T, p *Pool, r Request) *Server {
	t.Helper()
	s, err := p.Pick(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// picks returns the servers that answer n requests, with "-" for none.
func picks(p *Pool, n int, r Request) (letters string) {
	for range n {
		s, err := p.Pick(context.Background(), r)
		if err != nil {
			letters += "-"
			continue
		}

		letters += letter(s)
		s.Release(Answered)
	}

	return letters
}

func expect(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %s, want %s", what, got, want)
	}
}

func TestRoundRobinIsSmoothAndSurvivesReloads(t *testing.T) {
	s, p := start(web(model.RoundRobin, 5, 1, 1, 0))
	got := ""
	for range 14 {
		got += picks(p, 1, Request{})
		s.Set([]model.Pool{web(model.RoundRobin, 5, 1, 1, 0)})
	}

	expect(t, "order", got, "aabacaaaabacaa")
}

func TestRandomFollowsWeights(t *testing.T) {
	_, p := start(web(model.Random, 3, 1, 0))
	got := picks(p, 4000, Request{})
	if a := strings.Count(got, "a"); a < 2750 || a > 3250 || strings.Contains(got, "c") { // 9 standard deviations
		t.Errorf("a got %d of 4000, c %d", a, strings.Count(got, "c"))
	}
}

func TestLeastActive(t *testing.T) {
	_, p := start(web(model.LeastActive, 2, 1))
	expect(t, "idle servers take turns by weight", picks(p, 6, Request{}), "abaaba")
	held := pick(t, p, Request{})
	expect(t, "while "+letter(held)+" is busy", picks(p, 3, Request{}), "bbb")

	got := letter(held)
	for range 29 {
		got += letter(pick(t, p, Request{}))
	}

	expect(t, "requests in progress on a", fmt.Sprint(strings.Count(got, "a")), "20")
}

func TestConsistentHash(t *testing.T) {
	owners := func(settings model.Pool) (all string) {
		_, p := start(settings)
		for i := range 5000 {
			all += picks(p, 1, Request{Key: fmt.Sprint("/page/", i)})
		}
		return all
	}

	before := owners(web(model.ConsistentHash, 1, 1, 2))
	if c := strings.Count(before, "c"); c < 2350 || c > 2650 {
		t.Errorf("c has half of the weight and %d of 5000 keys", c)
	}

	reordered := web(model.ConsistentHash, 1, 1, 2)
	reordered.Servers[0], reordered.Servers[2] = reordered.Servers[2], reordered.Servers[0]
	if owners(reordered) != before {
		t.Error("the order of the servers moves keys")
	}

	for i, owner := range owners(web(model.ConsistentHash, 1, 1, 2, 1)) {
		if owner != rune(before[i]) && owner != 'd' {
			t.Fatalf("adding d moves key %d from %c to %c", i, before[i], owner)
		}
	}
}

func TestOrderOfLastResorts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := web(model.RoundRobin, 1, 1)
		settings.Servers[1].Backup = true
		settings.Sorry = sorryServer

		s, p := start(settings)
		expect(t, "all well", picks(p, 2, Request{}), "aa")
		expect(t, "a retry", picks(p, 1, Request{Tried: p.servers[:1]}), "b")
		expect(t, "both have answered badly", picks(p, 1, Request{Tried: p.servers}), "-")
		pick(t, p, Request{}).Release(Refused)
		expect(t, "a refuses", picks(p, 2, Request{}), "bb")

		successor := New(Options{Memory: s.Memory()})
		successor.Set([]model.Pool{settings})
		expect(t, "after an upgrade", picks(successor.Pool("web"), 2, Request{}), "bb")
		pick(t, p, Request{}).Release(Refused)
		expect(t, "both refuse", picks(p, 2, Request{}), "zz")
		if pools, _ := s.Status(); pools[0].Servers[0].Alive || !pools[0].Sorry.Serves {
			t.Errorf("the status hides it: %+v", pools[0])
		}

		expect(t, "the sorry server fails too", picks(p, 1, Request{Tried: []*Server{p.sorry, p.servers[0]}}), "b")

		time.Sleep(avoidFor)
		trial := pick(t, p, Request{})
		expect(t, "only one request tries a again", letter(trial)+picks(p, 2, Request{}), "abb")
		trial.Release(Answered)
		expect(t, "a has answered", picks(p, 2, Request{}), "aa")
	})
}

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := web(model.RoundRobin, 1, 1)
		settings.Servers[0].MaxConn = 1
		settings.Servers[1].Backup = true
		settings.Queue = 3
		settings.QueueTimeout = time.Minute

		_, p := start(settings)
		held := pick(t, p, Request{})

		leaves, leave := context.WithCancel(t.Context())
		results := make([]error, 3)
		for i, ctx := range []context.Context{leaves, t.Context(), t.Context()} {
			go func() { _, results[i] = p.Pick(ctx, Request{}) }()
			synctest.Wait()
		}

		if _, err := p.Pick(t.Context(), Request{}); !errors.Is(err, ErrFull) {
			t.Errorf("a full queue: %v", err)
		}

		leave()
		synctest.Wait()
		held.Release(Answered)
		time.Sleep(time.Minute)
		synctest.Wait()
		expect(t, "results", fmt.Sprint(results), fmt.Sprint([]error{context.Canceled, nil, ErrFull}))
		expect(t, "active and queued", fmt.Sprint(held.active, p.queue.Len()), "1 0")
	})
}

func TestRetryBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, p := start(web(model.RoundRobin, 1))
		granted := func() (n int) {
			for p.Retry() {
				n++
			}
			return n
		}

		picks(p, 1000, Request{})
		expect(t, "after 1000 requests", fmt.Sprint(granted()), "100")
		time.Sleep(9 * time.Second)
		expect(t, "within the window", fmt.Sprint(granted()), "0")
		time.Sleep(time.Second)
		expect(t, "the floor", fmt.Sprint(granted()), "10")
	})
}

func TestPickDoesNotAllocate(t *testing.T) {
	for _, scheduler := range []model.Scheduler{model.RoundRobin, model.Random, model.LeastActive, model.ConsistentHash} {
		_, p := start(web(scheduler, 1, 2, 3))
		if n := testing.AllocsPerRun(100, func() {
			s, _ := p.Pick(context.Background(), Request{Key: "k", Tried: []*Server{p.servers[0]}})
			s.Release(Answered)
		}); n > 0 {
			t.Errorf("%s: %v allocations", scheduler, n)
		}
	}
}
