// Package clientcheck runs client_check for one service: it chooses which machines send requests, and decides which
// failures count. It has no sockets. See docs/design/director.md#client-checks.
package clientcheck

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// A Sender is another machine that may send requests.
type Sender struct {
	Name      string
	Addresses []netip.Addr // as a real server
	Send      func(context.Context, request.Request) request.Result
}

// A Site is what a round needs to know of the cluster.
type Site struct {
	Senders []Sender     // the best first
	Servers []netip.Addr // the servers that get new connections
	Sticky  bool         // one sender always reaches the same server
	Shared  bool         // other directors forward the service too
	Brief   bool         // try a new router only if no other way works
	Mode    string       // as in status.ClientCheck
	// Trials, unless it is nil, has an element for each check that is trying a new router. A round
	// waits a while for room.
	Trials chan struct{}
	// Find returns the real servers of the connections from some clients to an address, or nil if it can't tell.
	Find func(to netip.AddrPort, clients []netip.AddrPort) map[netip.AddrPort]netip.Addr
}

// A Check has the state of client_check for one service. Only Status may be called during a round.
type Check struct {
	request request.Request
	delay   time.Duration
	tally   *tally
	began   time.Time // of the last round

	searched time.Time           // when a round has last searched for the servers that the others have missed
	reached  map[netip.Addr]bool // the servers that have got a request since then

	mu     sync.Mutex // protects status
	status status.ClientCheck
}

// New returns the check for a compiled request. delay is the time between its rounds.
func New(q request.Request, delay time.Duration) *Check {
	return &Check{
		request:  q,
		delay:    delay,
		tally:    newTally(),
		searched: time.Now(),
		reached:  map[netip.Addr]bool{},
		status: status.ClientCheck{
			Service: q.To,
			UDP:     q.UDP,
			URL:     redact.URL(q.URL),
			Timeout: q.Timeout.Seconds(),
			Ways:    []status.RequestWay{},
		},
	}
}

// Status returns the results so far.
func (c *Check) Status() status.ClientCheck {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.status
}

func (c *Check) publish(change func(*status.ClientCheck)) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.tally.fill(&c.status)
	change(&c.status)
}

// Suspend drops the results, because this director does not forward the service. It remembers which ways have worked.
func (c *Check) Suspend() {
	clear(c.tally.failures)
	c.tally.passed = time.Time{}
	c.publish(func(s *status.ClientCheck) {
		s.Rounds = 0
		s.Unsent = ""
	})
}

// Learn notes what another director has found, or the check that a reload replaces. Silence counts only on a way that has
// worked, so a failover or a reload would otherwise end a failure. It would also hide a router that still sends the
// requests to the old MASTER.
func (c *Check) Learn(other *status.ClientCheck) {
	clear(c.tally.suspects)
	for _, f := range other.Failures {
		c.tally.suspects[f.Server] = true
	}

	for _, w := range other.Ways {
		if w.Worked && w.Router.IsValid() {
			c.tally.hairpins[w.Router] = true
		}
	}
}

// Round sends requests until up to three servers have answered one, and repeats the requests that fail. Now and
// then it goes on, to reach the other servers.
func (c *Check) Round(ctx context.Context, s *Site) {
	r := &round{Check: c, Site: s, settled: map[netip.Addr]bool{}}
	c.tally.keep(s, c.began.Add(c.delay-max(forgetAfter, 3*c.delay))) // a slow round must not outlast its own failures
	c.began = time.Now()

	c.publish(func(out *status.ClientCheck) {
		out.Servers = len(s.Servers)
		out.Mode = s.Mode
	})

	untried := r.run(ctx)
	r.search(ctx)

	if !r.counted || !s.Brief { // last, so that their timeouts delay no finding
		r.tryRouters(ctx, untried)
	}
	if ctx.Err() != nil {
		return
	}

	c.publish(func(out *status.ClientCheck) {
		out.Rounds++
		out.Unsent = ""
		if !r.counted && len(s.Servers) > 0 {
			out.Unsent = excuse(s.Senders, out.Ways)
		}
	})
}

// excuse returns why no request counts, for the first senders.
func excuse(senders []Sender, ways []status.RequestWay) string {
	if len(senders) == 0 {
		return "no other director or agent answers"
	}

	var reasons []string
	for _, m := range senders[:min(len(senders), mostSenders)] {
		var own []string
		for _, w := range ways {
			if w.From == m.Name && w.Unsent != "" && !slices.Contains(own, w.Unsent) {
				own = append(own, w.Unsent)
			}
		}

		reasons = append(reasons, m.Name+": "+strings.Join(own, ", and "))
	}

	return strings.Join(reasons, "; ")
}
