//go:build packages

package packages

import (
	"bufio"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// A load is a client that sends requests to a VIP in a loop, and optionally one that reads a long response.
type load struct {
	stop    chan struct{}
	running sync.WaitGroup

	mu      sync.Mutex // protects what follows
	asked   int
	failed  []string
	refused int // by a reset: the VIP was answered, and not served
	longest time.Duration
	lines   int
	broken  error // of the long answer
}

// begin puts load on a VIP. end ends it.
func (n *network) begin(vip string) *load {
	l := &load{stop: make(chan struct{})}
	l.running.Go(func() { l.askAgain(n, vip) })
	return l
}

func (l *load) askAgain(n *network, vip string) {
	began := time.Now()
	for {
		select {
		case <-l.stop:
			return
		case <-time.After(20 * time.Millisecond):
		}

		at := time.Now()
		_, err := n.ask(vip)

		l.mu.Lock()
		l.asked++
		l.longest = max(l.longest, time.Since(at))
		if err != nil {
			l.failed = append(l.failed, fmt.Sprintf("after %v: %v", at.Sub(began).Round(time.Millisecond), err))
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			l.refused++
		}
		l.mu.Unlock()
	}
}

// readOn starts reading a response that lasts until network.finish is called.
func (l *load) readOn(t *testing.T, n *network, vip string) {
	t.Helper()

	client := n.client(waitTimeout)
	client.Timeout = 0

	response, err := client.Get("http://" + vip + "/long")
	if err != nil {
		t.Fatal(err)
	}

	l.running.Go(func() { l.read(response) })
}

func (l *load) read(response *http.Response) {
	defer response.Body.Close()

	lines := bufio.NewScanner(response.Body)
	last := ""
	for lines.Scan() {
		last = lines.Text()
		l.mu.Lock()
		l.lines++
		l.mu.Unlock()
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.broken = lines.Err()
	if l.broken == nil && last != "end" {
		l.broken = fmt.Errorf("it ended after %d lines", l.lines)
	}
}

// end stops the load, and returns a summary of what the clients saw.
func (l *load) end() string {
	close(l.stop)
	l.running.Wait()
	return fmt.Sprintf("%d requests, %d failed, %d of them refused, the longest took %v; the long answer: %d lines, broken: %v\n%s",
		l.asked, len(l.failed), l.refused, l.longest.Round(time.Millisecond), l.lines, l.broken, strings.Join(l.failed[:min(len(l.failed), 8)], "\n"))
}
