package clientcheck

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const delay = 10 * time.Second

var router = netip.MustParseAddr("192.0.2.254")

func server(n int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}) }

// A trip is one request in a model. Senders and servers are numbered alike: sender 1 is server 1, and sender 9 is none.
type trip struct {
	from, to int
	byRouter bool
}

// lost is the stage of a trip that never reaches the director.
const lost checker.Stage = "lost"

// A model is a site with three servers that are chosen in turn.
type model struct {
	*Check
	Site
	t      *testing.T
	fault  func(trip) checker.Stage // "" for none
	choose func() int               // replaces the turns
	blind  bool                     // the connection table can't be read

	mu          sync.Mutex
	turn, pages int
	sent        int
	table       map[netip.AddrPort]netip.Addr
}

func newModel(t *testing.T, senders ...int) *model {
	m := &model{t: t, table: map[netip.AddrPort]netip.Addr{}, fault: func(trip) checker.Stage { return "" }}
	m.Check = New(request.Request{
		Visit: checker.Visit{URL: "http://a/", Timeout: checker.VisitTimeout},
		To:    netip.MustParseAddrPort("192.0.2.100:80"),
	}, delay)
	m.Servers = []netip.Addr{server(1), server(2), server(3)}

	m.Find = func(_ netip.AddrPort, clients []netip.AddrPort) map[netip.AddrPort]netip.Addr {
		if m.blind {
			return nil
		}

		found := map[netip.AddrPort]netip.Addr{}
		for _, client := range clients {
			found[client] = m.table[client]
		}

		return found
	}

	for _, n := range senders {
		m.Senders = append(m.Senders, Sender{fmt.Sprint("m", n), []netip.Addr{server(n)}, func(ctx context.Context, q request.Request) request.Result {
			r := m.send(n, &q)
			if r.Stage == checker.NoSYNACK || r.Stage == checker.Stalled {
				_ = sleep.For(ctx, q.Timeout)
			}
			return r
		}})
	}

	return m
}

func (m *model) send(from int, q *request.Request) (r request.Result) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.sent++
	to := m.turn%len(m.Servers) + 1
	if m.choose != nil {
		to = m.choose()
	}

	r.From = netip.AddrPortFrom(server(from), uint16(m.sent))
	if q.ByRouter {
		r.Router = router
	}

	r.Stage = m.fault(trip{from, to, q.ByRouter})
	switch r.Stage {
	case checker.NotSent:
		return request.NotSent("too old")
	case lost:
		r.Stage = checker.NoSYNACK
		return r
	case checker.Looped: // without reaching the director
		return r
	case "":
		r.Stage = checker.Passed
	}

	m.turn++
	m.table[r.From] = server(to)
	r.AtHome = from == to && q.AtHome
	if from == to && !q.AtHome {
		r.Stage = checker.Looped
	} else {
		m.pages++
	}

	return r
}

// rounds runs n rounds at their pace.
func (m *model) rounds(n int) {
	for range n {
		began := time.Now()
		m.Round(m.t.Context(), &m.Site)
		_ = sleep.For(m.t.Context(), delay-time.Since(began))
	}
}

// failures returns the confirmed failures as text, such as "m9 routed 2 stalled;".
func (m *model) failures() (text string) {
	for _, f := range m.Status().Failures {
		text += f.From
		if f.Router.IsValid() {
			text += " routed"
		}
		if f.Server.IsValid() {
			text += fmt.Sprint(" ", f.Server.As4()[3])
		}
		if f.Lost {
			f.Stage = lost
		}

		text += " " + string(f.Stage) + ";"
	}

	return text
}

// when returns a fault that sets the stage of the matching trips.
func when(stage checker.Stage, matches func(trip) bool) func(trip) checker.Stage {
	return func(t trip) checker.Stage {
		if matches(t) {
			return stage
		}
		return ""
	}
}

func always(trip) bool     { return true }
func routed(t trip) bool   { return t.byRouter }
func toSecond(t trip) bool { return t.to == 2 }
