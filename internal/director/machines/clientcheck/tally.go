package clientcheck

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/net/checker"
)

const (
	// confirmAfter is the least time between the starts of two failed requests that raise an alarm.
	// It covers the restart of a server's program, and leaves a quick health check time to take the
	// server out.
	confirmAfter = 1500 * time.Millisecond
	// blindPasses is how many passes in a row end a failure if the connection table shows no
	// servers: two for each of three.
	blindPasses = 6
	// provingPasses is how many passes in a row end a server's confirmed failure. An error that hits requests at random
	// lets some pass.
	provingPasses = 3
)

// A way is a sender and its route.
type way struct {
	sender   string
	byRouter bool
}

// A target is what a failure is counted for. Its server is invalid if the connection table does not show one.
type target struct {
	way
	server netip.Addr
}

// An outcome is a sender's result, with what this director knows of the request.
type outcome struct {
	request.Result
	target
	began time.Time
	lost  bool // it has not arrived here
}

type wayState struct {
	status.RequestWay
	rest    time.Duration // after the next request that does not count
	retryAt time.Time
}

type failure struct {
	status.RequestFailure
	last   time.Time // when its last request began
	passes int       // since then
}

func (f *failure) confirmed() bool { return f.last.Sub(f.Since) >= confirmAfter }

// A tally decides which requests count, and which failures are confirmed.
type tally struct {
	ways     map[way]*wayState
	answered map[target]bool // the servers that have answered each sender; byRouter is always false
	ignored  map[target]bool // the servers that have only ever been silent or refused; likewise
	failures map[target]*failure
	hairpins map[netip.Addr]bool // the routers that have worked for another director
	suspects map[netip.Addr]bool // the servers that have failed another director, or the check before a reload
	passed   time.Time
}

func newTally() *tally {
	return &tally{
		ways:     map[way]*wayState{},
		answered: map[target]bool{},
		ignored:  map[target]bool{},
		failures: map[target]*failure{},
		hairpins: map[netip.Addr]bool{},
		suspects: map[netip.Addr]bool{},
	}
}

func (t *tally) way(w way) *wayState {
	if t.ways[w] == nil {
		t.ways[w] = &wayState{RequestWay: status.RequestWay{From: w.sender, ByRouter: w.byRouter}}
	}
	return t.ways[w]
}

// note records an outcome, and reports whether it counts as a pass or a failure.
func (t *tally) note(o *outcome) bool {
	w := t.way(o.way)
	if o.Stage == checker.NotSent { // nobody can tell whether its failures last
		maps.DeleteFunc(t.failures, func(at target, _ *failure) bool { return at.way == o.way })
		w.Unsent = o.Reason
		return false
	}

	w.Router = o.Router

	if o.Stage.Responded() && !o.AtHome {
		pair := target{way{sender: o.sender}, o.server}
		w.Worked = true
		t.answered[pair] = true
		delete(t.ignored, pair)
	}

	w.Unsent = t.doubt(o)
	if o.Stage == checker.Passed {
		t.pass(o)
	} else if w.Unsent == "" {
		t.fail(o)
	}

	return w.Unsent == ""
}

// doubt returns why an outcome says nothing about clients, or "".
func (t *tally) doubt(o *outcome) string {
	pair := target{way{sender: o.sender}, o.server}
	w := t.ways[o.way]
	opened := o.Stage != checker.NoSYNACK && o.Stage != checker.SYNRefused
	switch {
	case o.Stage == checker.Looped || o.AtHome && o.Stage == checker.Passed:
		return "the director sent the request back to this real server"
	case o.Stage.Responded() || o.AtHome:
		return ""
	case o.byRouter && !w.Worked && (!o.lost || !t.hairpins[o.Router]):
		return "no response has ever come through its router"
	case opened, t.suspects[o.server]:
		return ""
	case !o.server.IsValid():
		if w.Worked || o.byRouter {
			return ""
		}
		return "no response from the VIP has ever reached it"
	case t.answered[pair]:
		return ""
	}

	t.ignored[pair] = true
	for other := range t.ignored {
		if other.server == o.server && other.sender != o.sender && w.Worked { // other servers answer, so the way is fine
			return ""
		}
	}

	return "it has never got a response from " + o.server.String()
}

// hasWorked reports whether a response has reached a sender by any route.
func (t *tally) hasWorked(sender string) bool {
	return t.way(way{sender, false}).Worked || t.way(way{sender, true}).Worked
}

func (t *tally) pass(o *outcome) {
	if !o.AtHome {
		t.passed = o.began
		t.ways[o.way].Passed = o.began
		t.acquit(o.server)
		t.acquit(netip.Addr{})
	}

	for at, f := range t.failures {
		sameServer := o.server.IsValid() && at.server == o.server
		switch {
		case sameServer && (at.way == o.way || f.Stage.Responded()):
			f.passes++
			if !f.confirmed() || f.passes >= provingPasses {
				delete(t.failures, at)
			}
		case at.way == o.way && !at.server.IsValid():
			f.passes++
			if o.server.IsValid() || f.passes >= blindPasses {
				delete(t.failures, at)
			}
		}
	}
}

// acquit ends the suspicion of a server; the zero address stands for the whole service. The server's failures end too,
// because their senders may never have reached it. A real failure returns in the next round.
func (t *tally) acquit(server netip.Addr) {
	if !t.suspects[server] {
		return
	}

	delete(t.suspects, server)
	maps.DeleteFunc(t.failures, func(at target, _ *failure) bool { return at.server == server })
}

func (t *tally) fail(o *outcome) {
	f := t.failures[o.target]
	if f == nil {
		f = &failure{RequestFailure: status.RequestFailure{From: o.sender, Server: o.server, Since: o.began}}
		t.failures[o.target] = f
	}

	f.Router = o.Router
	f.Progress = o.Progress
	f.Lost = o.lost
	f.last = o.began
	f.passes = 0
	f.Count++

	before := (target{way: o.way})
	if o.server.IsValid() && t.failures[before] != nil && t.failures[before].Lost {
		delete(t.failures, before) // requests arrive again
	}
}

// failing returns the failures of a way.
func (t *tally) failing(w way) (list []*failure) {
	for at, f := range t.failures {
		if at.way == w {
			list = append(list, f)
		}
	}
	return list
}

// keep forgets the failures of the senders and servers that are gone, and those last seen before a time.
func (t *tally) keep(s *Site, since time.Time) {
	gone := func(name string) bool {
		return !slices.ContainsFunc(s.Senders, func(m Sender) bool { return m.Name == name })
	}
	maps.DeleteFunc(t.failures, func(at target, f *failure) bool {
		serverGone := at.server.IsValid() && !slices.Contains(s.Servers, at.server)
		return gone(at.sender) || serverGone || f.last.Before(since)
	})
}

// unreached returns the servers that have ignored a sender, and have answered none.
func (t *tally) unreached() []netip.Addr {
	servers := map[netip.Addr]bool{}
	for at := range t.ignored {
		servers[at.server] = true
	}

	for at := range t.answered {
		delete(servers, at.server)
	}

	return slices.SortedFunc(maps.Keys(servers), netip.Addr.Compare)
}

func (t *tally) fill(c *status.ClientCheck) {
	c.Passed = t.passed
	c.Ways = []status.RequestWay{}
	c.Failures = nil

	for _, w := range t.ways {
		if w.Worked || w.Unsent != "" {
			c.Ways = append(c.Ways, w.RequestWay)
		}
	}

	c.Unreached = t.unreached()
	for _, f := range t.failures {
		if f.confirmed() {
			c.Failures = append(c.Failures, f.RequestFailure)
		}
	}

	slices.SortFunc(c.Ways, func(a, b status.RequestWay) int {
		if a.From == b.From && a.ByRouter {
			return 1
		}
		return cmp.Or(cmp.Compare(a.From, b.From), -1)
	})

	slices.SortFunc(c.Failures, func(a, b status.RequestFailure) int {
		return cmp.Or(a.Server.Compare(b.Server), cmp.Compare(a.From, b.From), a.Router.Compare(b.Router))
	})
}
