package upstream

import "time"

// Within budgetSeconds, a pool may retry budgetPercent of its requests, or budgetFloor requests if that is more.
const (
	budgetSeconds = 10
	budgetPercent = 10
	budgetFloor   = 10
)

// A budget keeps retries from multiplying the load on servers that are already too slow.
type budget [budgetSeconds]second

// A second holds the counts of one second.
type second struct {
	at                int64
	requests, retries int
}

func (b *budget) second(now time.Time) *second {
	at := now.Unix()
	s := &b[uint64(at)%budgetSeconds]
	if s.at != at {
		*s = second{at: at}
	}
	return s
}

func (b *budget) request(now time.Time) { b.second(now).requests++ }

func (b *budget) retry(now time.Time) bool {
	current := b.second(now)
	requests := 0
	retries := 0
	for _, s := range b {
		if age := current.at - s.at; age >= 0 && age < budgetSeconds {
			requests += s.requests
			retries += s.retries
		}
	}

	if retries >= max(budgetFloor, requests*budgetPercent/100) {
		return false
	}

	current.retries++
	return true
}

// Retry reports whether the pool's budget allows one more retry, and counts it. A failed connect
// needs no budget, because it has put no load on a server.
func (p *Pool) Retry() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.budget.retry(time.Now())
}

// A crash is a server's allowance beyond the budget. A server that dies loses all its requests at
// once, however quiet the site is, so within budgetSeconds it may pass on as many as it had in
// progress.
type crash struct {
	since            time.Time
	allowed, retries int
}

func (c *crash) lose(now time.Time, active int) {
	if now.Sub(c.since) >= budgetSeconds*time.Second {
		*c = crash{since: now}
	}
	c.allowed = max(c.allowed, active)
}

// RetryLost is Pool.Retry for a request that was released as Lost.
func (s *Server) RetryLost() bool {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()

	if s.crash.retries < s.crash.allowed {
		s.crash.retries++
		return true
	}

	return s.pool.budget.retry(time.Now())
}
