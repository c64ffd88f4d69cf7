package console

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"time"
)

// A rule is a rate limit for failed password attempts. It allows a burst of failures, and then one more per interval.
type rule struct {
	name     string
	burst    int
	interval time.Duration
}

var (
	perSource  = rule{"source", 10, time.Minute}
	perAccount = rule{"account", 20, time.Minute}
	perDevice  = rule{"device", 10, time.Minute}
	perUser    = rule{"user", 10, time.Minute}     // passwords typed again within a session
	perCode    = rule{"code", 5, 10 * time.Minute} // only a client that knows the password can use these up
	perBind    = rule{"bind", 10, time.Minute}     // passwords that a client has sent on to the directory
	perTicket  = rule{"ticket", 10, time.Minute}
)

// A budget identifies one counter of failed password attempts: a rate limit, applied to one
// address, account or browser.
type budget struct {
	rule
	key string
}

// limits counts failed password attempts in leaky buckets. Its memory is bounded: adding a bucket takes a slow password
// hash or a new address, and each bucket expires.
type limits struct {
	mu    sync.Mutex           // protects until
	until map[budget]time.Time // when all failures are forgotten
}

// charge counts a password attempt against each rate limit (budget) in advance, so that parallel
// attempts count too. If a budget is used up, it counts nothing and returns how long to wait. The
// exception is a client without recent failures, which always gets an attempt. budgets[0] must be
// the client's own budget.
func (l *limits) charge(now time.Time, budgets ...budget) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, b := range budgets {
		wait = max(wait, l.debt(now, b)-time.Duration(b.burst-1)*b.interval)
	}

	// A client without recent failures always gets an attempt, so an attacker can't lock an account by using up its
	// budget.
	if wait > 0 && l.debt(now, budgets[0]) > 0 {
		return min(wait, l.debt(now, budgets[0]))
	}
	if l.until == nil {
		l.until = map[budget]time.Time{}
	}

	for _, b := range budgets {
		l.until[b] = now.Add(min(l.debt(now, b), time.Duration(b.burst)*b.interval) + b.interval)
	}

	return 0
}

// wait returns how long a client must wait for its next attempt, and counts nothing.
func (l *limits) wait(now time.Time, b budget) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.debt(now, b) - time.Duration(b.burst-1)*b.interval
}

func (l *limits) debt(now time.Time, b budget) time.Duration { return max(0, l.until[b].Sub(now)) }

// refund takes back the charge for an attempt that did not fail.
func (l *limits) refund(now time.Time, budgets ...budget) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, b := range budgets {
		if debt := l.debt(now, b) - b.interval; debt > 0 {
			l.until[b] = now.Add(debt)
		} else {
			delete(l.until, b)
		}
	}
}

func (l *limits) forgive(b budget) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.until, b)
}

func (l *limits) sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.until, func(_ budget, t time.Time) bool { return !t.After(now) })
}

func tooManyTries(v *visit, wait time.Duration) error {
	seconds := int(math.Ceil(wait.Seconds()))
	v.w.Header().Set("Retry-After", strconv.Itoa(seconds))
	return refusal(http.StatusTooManyRequests, "too_many_tries", fmt.Sprintf("too many failed tries: wait %d s", seconds))
}

// source returns the key by which limits count a client: its IPv4 address, or the /64 that an IPv6 host picks its
// addresses from.
func source(a netip.Addr) string {
	network, _ := a.Prefix(min(64, a.BitLen()))
	return network.String()
}

// A quota bounds how many requests each client has open.
type quota struct {
	each int
	mu   sync.Mutex // protects open
	open map[string]int
}

// enter counts a new request and reports whether the client is within its quota. Call leave either way.
func (q *quota) enter(client string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.open == nil {
		q.open = map[string]int{}
	}

	q.open[client]++
	return q.open[client] <= q.each
}

func (q *quota) leave(client string) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.open[client]--
	if q.open[client] == 0 {
		delete(q.open, client)
	}
}
