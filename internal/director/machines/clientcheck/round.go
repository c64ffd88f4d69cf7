package clientcheck

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	goal         = 3  // servers that a round tries to reach
	mostSenders  = 3  // that send in one round
	mostAsked    = 10 // senders that one round tries
	mostRequests = 15 // on one way; a random choice misses one server of three that often in 1 of 400 rounds
	mostSearched = 60 // requests of one search
	searchEvery  = time.Minute
	longestRest  = time.Minute
	forgetAfter  = 2 * time.Minute // a failure whose server gets no more requests
)

// A round is one pass over a service's servers.
type round struct {
	*Check
	*Site
	settled map[netip.Addr]bool // the servers that have responded
	blind   int                 // responses of unknown servers
	counted bool                // a request has passed or failed
}

// run lets the first sender do what it can, and the next ones the rest. A sender prefers its router if that has worked.
// It returns the senders whose routers have not.
func (r *round) run(ctx context.Context) (untried []*Sender) {
	asked, used := 0, 0
	for i := range r.Senders {
		m := &r.Senders[i]
		routed := r.tally.way(way{m.Name, true})

		straight := way{m.Name, false}
		spare := used >= mostSenders || asked >= mostAsked
		if (spare || r.missing(m, nil) == 0) &&
			len(r.tally.failing(straight))+len(r.tally.failing(way{m.Name, true})) == 0 {
			continue
		}

		first := routed.Worked || len(r.tally.failing(way{m.Name, true})) > 0
		sent := first && r.walk(ctx, m, true, 0)
		sent = r.walk(ctx, m, false, 0) || sent
		if sent {
			used++
		}

		if !time.Now().Before(routed.retryAt) {
			asked++
			if !first {
				untried = append(untried, m)
			}
		}
	}

	return untried
}

// search sends more requests, until each server has got one since the last search. The scheduler chooses the servers, and
// may well choose the same three in each round: because of their weights, or because other clients take the turns between.
func (r *round) search(ctx context.Context) {
	if time.Since(r.searched) < searchEvery {
		return
	}

	r.searched = time.Now()
	defer clear(r.reached)

	at := slices.IndexFunc(r.Senders, func(m Sender) bool { return r.tally.hasWorked(m.Name) })
	if at < 0 || r.Sticky {
		return
	}

	m := &r.Senders[at]
	byRouter := r.tally.way(way{m.Name, true}).Worked
	missed := func(server netip.Addr) bool { return !r.reached[server] }

	for total := 0; total < mostSearched && r.blind == 0 && slices.ContainsFunc(r.Servers, missed); total += goal {
		outcomes := r.batch(ctx, m, byRouter, goal)
		for i := range outcomes {
			r.take(&outcomes[i])
		}

		// A failure may cost a timeout. The next round repeats it, and must not come late.
		failed := func(o outcome) bool { return o.Stage != checker.Passed && o.Stage != checker.Looped }
		if len(outcomes) == 0 || slices.ContainsFunc(outcomes, failed) || time.Since(r.searched) > r.delay/2 {
			return
		}
	}
}

// tryRouters tries routers that have never worked. It stops at the first that fails, because that may cost a timeout,
// unless no other way works and the failure was quick.
func (r *round) tryRouters(ctx context.Context, untried []*Sender) {
	if r.Trials != nil && len(untried) > 0 {
		wait := r.delay / 2
		if !r.counted { // a router is the only hope
			wait = longestRest
		}

		select {
		case r.Trials <- struct{}{}:
			defer func() { <-r.Trials }()
		case <-time.After(wait):
			return
		case <-ctx.Done():
			return
		}
	}

	for _, m := range untried {
		began := time.Now()
		sent := r.walk(ctx, m, true, 1)
		failed := sent && !r.tally.way(way{m.Name, true}).Worked
		if failed && (r.counted || time.Since(began) >= r.request.Timeout) {
			return
		}
	}
}

// missing returns how many more servers a sender should reach, apart from the servers that it has visited.
func (r *round) missing(m *Sender, visited map[netip.Addr]bool) int {
	open := 0
	for _, server := range r.Servers {
		if r.settled[server] || visited[server] {
			continue
		}

		if r.alone(m) || !slices.Contains(m.Addresses, server) {
			open++
		}
	}

	return max(0, min(open, min(goal, len(r.Servers))-len(r.settled)-r.blind))
}

// alone reports whether all other senders have been tried in vain. A real server then has to test itself.
func (r *round) alone(m *Sender) bool {
	return !slices.ContainsFunc(r.Senders, func(other Sender) bool {
		return other.Name != m.Name &&
			(r.tally.hasWorked(other.Name) || r.tally.way(way{other.Name, false}).Unsent == "")
	})
}

// walk sends requests one way, in batches, until they have reached the servers that are missing or have failed. It
// sends at least the given number, and reports whether any left the sender.
func (r *round) walk(ctx context.Context, m *Sender, byRouter bool, least int) (sent bool) {
	w := way{m.Name, byRouter}
	began := time.Now()
	state := r.tally.way(w)
	visited := map[netip.Addr]bool{}
	counted := false

	if began.Before(state.retryAt) {
		return false
	}

	for total := 0; total < mostRequests && ctx.Err() == nil; {
		n, due := r.repeats(w, began)
		if total == 0 || !r.Sticky {
			n = max(n, r.missing(m, visited), least-total)
		}
		if n == 0 || sleep.For(ctx, time.Until(due)) != nil {
			break
		}
		if r.Sticky || byRouter && !state.Worked {
			n = 1
		}

		total += n

		arrived := false
		for _, o := range r.batch(ctx, m, byRouter, n) {
			counts := r.take(&o)
			sent = sent || o.Stage != checker.NotSent
			counted = counted || counts
			visited[o.server] = true

			if o.Stage == checker.Looped && least == 1 { // the next one goes to another server
				least++
			}

			reachedServer := o.server.IsValid() && (counts || state.Worked)
			arrived = arrived || o.Stage == checker.Looped || o.AtHome || o.Stage.Responded() || reachedServer
		}

		r.publish(func(*status.ClientCheck) {})

		if n, _ := r.repeats(w, began); !arrived && n == 0 {
			if !counted { // the way does not work, or the sender refuses
				state.rest = min(max(2*state.rest, r.delay/2), longestRest)
				state.retryAt = time.Now().Add(state.rest)
			}
			break
		}
	}

	if counted {
		state.rest = 0
	}

	return sent
}

// repeats returns how many requests a way needs to confirm or to end its failures, and when they
// are due. A failure that has been confirmed needs one request in each round, and more as long as they pass.
func (r *round) repeats(w way, began time.Time) (n int, due time.Time) {
	for _, f := range r.tally.failing(w) {
		if !f.confirmed() {
			n = 2 * min(goal, len(r.Servers))
			due = f.Since.Add(confirmAfter)
		} else if f.last.Before(began) || f.passes > 0 {
			n = max(n, min(goal, len(r.Servers)))
		}
	}

	return n, due
}

func (r *round) take(o *outcome) bool {
	counts := r.tally.note(o)
	r.counted = r.counted || counts
	r.reached[o.server] = true

	switch {
	case !o.Stage.Responded():
	case o.server.IsValid():
		r.settled[o.server] = true
	default:
		r.blind++
	}

	return counts
}

// batch sends n requests at once, and looks up their servers. It returns nothing if ctx has ended.
func (r *round) batch(ctx context.Context, m *Sender, byRouter bool, n int) []outcome {
	q := r.request
	q.ByRouter = byRouter
	q.AtHome = r.Sticky || r.alone(m)

	outcomes := make([]outcome, n)
	clients := make([]netip.AddrPort, n)
	var group sync.WaitGroup
	for i := range outcomes {
		outcomes[i] = outcome{target: target{way: way{m.Name, byRouter}}, began: time.Now()}
		group.Go(func() {
			outcomes[i].Result = m.Send(ctx, q)
			clients[i] = outcomes[i].From
		})
	}

	group.Wait()
	if ctx.Err() != nil {
		return nil
	}

	servers := r.Find(q.To, clients)
	for i := range outcomes {
		o := &outcomes[i]
		o.server = servers[o.From]

		// A server behind NAT replies straight to a neighbour, but its replies to clients pass the director.
		if o.Stage == checker.WrongSource && r.Mode == "" {
			o.Progress = checker.Progress{Stage: checker.NoSYNACK}
			o.AtHome = false
		}

		unseen := servers != nil && !r.Shared && !o.server.IsValid()
		if unseen && (o.Stage == checker.Looped || o.AtHome) { // the router takes the sender for the director
			o.Progress = checker.Progress{Stage: checker.NoSYNACK}
			o.AtHome = false
		}

		o.lost = unseen && (o.Stage == checker.NoSYNACK || o.Stage == checker.SYNRefused)
	}

	return outcomes
}
