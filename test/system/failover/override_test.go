package failover

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// asked counts the responses by server, and collects the errors, while requests are running.
type asked struct {
	mu      sync.Mutex // protects what follows
	answers map[string]int
	failed  []error
}

func (a *asked) by(server string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.answers[server]
}

func (a *asked) all() (n int) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, of := range a.answers {
		n += of
	}

	return n
}

// askers is the number of concurrent clients.
const askers = 4

// keepAsking sends requests to the VIP from several clients, until end is called.
func (p *pair) keepAsking(f lab.Family) (a *asked, end func()) {
	a = &asked{answers: map[string]int{}}
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for range askers {
		clients.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}

				server, err := p.Ask(f)

				a.mu.Lock()
				if err != nil {
					a.failed = append(a.failed, err)
				} else {
					a.answers[server]++
				}
				a.mu.Unlock()
			}
		})
	}

	return a, sync.OnceFunc(func() {
		close(stop)
		clients.Wait()
	})
}

// TestSlowDisabledServerAfterTakeover checks that a disabled server gets no request from the
// director that takes over. The server is then enabled there. When the first director returns, it
// must use the server too, because its own override is older.
func TestSlowDisabledServerAfterTakeover(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	p := newPair(t, lab.DR, steadyRouters)
	first, other := lab.Directors[0], lab.Directors[1]
	server := p.Topology.Addr("rs1", lab.V4).String()
	p.Run(first, "drover server disable "+server+" --reason repair")

	eventually(t, limit, func() string { // the command does not wait for the peer
		if out, err := p.Try(other, "drover status"); !strings.Contains(out, "disabled by root on ") {
			return fmt.Sprintf("%s has not received the override: %v\n%s", other, err, out)
		}
		return ""
	})

	load, end := p.keepAsking(lab.V4)
	t.Cleanup(end)

	more := func(when string) {
		t.Helper()

		before := load.all()
		eventually(t, limit, func() string {
			if n := load.all() - before; n < 200 {
				return fmt.Sprintf("%s: %d requests were answered", when, n)
			}
			return ""
		})
	}

	more("before the takeover")
	p.powerOff()
	p.master(other)
	more("after the takeover")
	if n := load.by("rs1"); n > 0 {
		t.Errorf("the server in repair has got %d requests", n)
	}
	if out := p.Run(other, "drover status"); !strings.Contains(out, "disabled by root on ") {
		t.Errorf("the status does not say where it was disabled:\n%s", out)
	}

	p.Run(other, "drover server enable "+server)
	eventually(t, limit, func() string {
		if load.by("rs1") == 0 {
			return "the server is back, and gets no request"
		}
		return ""
	})

	p.powerOn()
	p.master(first)
	more("when the first is back")

	before := load.by("rs1")
	eventually(t, limit, func() string { // a client port that is used again goes to the server that it had
		if load.by("rs1") == before {
			return "the server was brought back on the other director, and the first keeps it out"
		}
		return ""
	})

	end()

	// A connection that began in the last moment before a change of MASTER may be lost: one of each client, twice.
	if len(load.failed) > 2*askers {
		t.Errorf("%d requests failed, the first with %v", len(load.failed), load.failed[0])
	}
}
