package demo

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// loadRate is how many requests a load sends in a second, each on a connection of its own.
const loadRate = 50

// loadTimeout is the timeout of one request. It allows for a lost SYN, which is retransmitted after a second.
const loadTimeout = 3 * time.Second

// A load sends requests from the client to the VIP at a steady rate, and records their results.
type load struct {
	stop   func() // abandons the open requests
	finish func() // sends no more requests, and waits for the open ones, which are in no tally until they end

	mu       sync.Mutex // protects requests
	requests []request
}

// A request is the result of one finished request.
type request struct {
	begun  time.Time
	ended  time.Time
	server string // the server that answered
	err    error
}

// startLoad starts sending HTTP requests from the client to the VIP in the background, loadRate per
// second. They go on until ctx ends or the caller calls the result's stop or finish function.
func startLoad(ctx context.Context, l *lab.Lab) *load {
	ctx, cancel := context.WithCancel(ctx)
	sending, enough := context.WithCancel(ctx)
	var asking sync.WaitGroup
	lo := &load{
		stop: func() {
			cancel()
			asking.Wait()
		},
		finish: func() {
			enough()
			asking.Wait()
		},
	}

	client := &http.Client{Timeout: loadTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (conn net.Conn, err error) {
			var d net.Dialer
			failed := l.Do(lab.Client, func() error {
				conn, err = d.DialContext(ctx, network, address)
				return err
			})
			return conn, failed
		},
	}}

	url, _ := l.URL(lab.V4, "/")
	asking.Go(func() {
		ticker := time.NewTicker(time.Second / loadRate)
		defer ticker.Stop()

		for {
			select {
			case <-sending.Done():
				return
			case <-ticker.C:
				asking.Go(func() { lo.sendRequest(ctx, client, url) })
			}
		}
	})

	return lo
}

func (l *load) sendRequest(ctx context.Context, client *http.Client, url string) {
	r := request{begun: time.Now()}
	var response *http.Response
	asked, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err == nil {
		response, err = client.Do(asked)
	}
	if err == nil {
		r.server = response.Header.Get(lab.ServerHeader)
		response.Body.Close()
	}

	if ctx.Err() != nil {
		return
	}

	r.err = err
	r.ended = time.Now()

	l.mu.Lock()
	defer l.mu.Unlock()

	l.requests = append(l.requests, r)
}

// A tally counts the requests that each real server answered, and the requests that failed.
type tally struct {
	servers map[string]int // answers of each
	failed  int
	reason  string        // of the last failure
	longest time.Duration // of the requests that were answered
}

// between counts the requests that were begun in a span of time.
func (l *load) between(from, to time.Time) tally {
	t := tally{servers: map[string]int{}}

	l.mu.Lock()
	defer l.mu.Unlock()

	for _, r := range l.requests {
		if r.begun.Before(from) || r.begun.After(to) {
			continue
		}

		if r.err != nil {
			t.failed++
			t.reason = r.err.Error()
			continue
		}

		t.servers[r.server]++
		t.longest = max(t.longest, r.ended.Sub(r.begun))
	}

	return t
}

// silence returns the longest gap without a successful answer in the given span of time.
func (l *load) silence(from, to time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()

	answers := []time.Time{from, to}
	for _, r := range l.requests {
		if r.err == nil && r.ended.After(from) && r.ended.Before(to) {
			answers = append(answers, r.ended)
		}
	}

	slices.SortFunc(answers, time.Time.Compare)

	longest := time.Duration(0)
	for i := range answers[1:] {
		longest = max(longest, answers[i+1].Sub(answers[i]))
	}

	return longest
}

func (t tally) all() int {
	n := t.failed
	for _, answers := range t.servers {
		n += answers
	}
	return n
}

// text formats the answers of each server like "rs1 50, rs3 51".
func (t tally) text() string {
	var parts []string
	for server, n := range t.servers {
		parts = append(parts, fmt.Sprintf("%s %d", server, n))
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
