package report

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
)

// forgetAfter is how long after its last poll the agent forgets a director. A drain then no longer waits for that
// director.
const forgetAfter = 15 * time.Second

// DrainStatus lists the directors that poll this agent, and how far each is with draining the agent's server.
type DrainStatus struct {
	Leaving   bool    `json:"leaving"`
	Directors []Asker `json:"directors"`
}

// An Asker is a director that has recently polled this agent.
type Asker struct {
	Name     string              `json:"name"`
	Address  string              `json:"address"`
	LastSeen time.Time           `json:"heard"`
	Drain    *wire.DrainProgress `json:"drain,omitempty"` // absent until it has confirmed the drain

	Unused wire.Unused `json:"unused,omitempty"` // database servers that it would send no writes
}

func (a Asker) busy() bool { return a.Drain == nil || a.Drain.Connections > 0 }

var errCancelled = errors.New("the drain was cancelled")

// Err returns why the directors have not finished draining this agent's server, or nil if they all have.
func (s DrainStatus) Err() error {
	if !s.Leaving {
		return errCancelled
	}
	if len(s.Directors) == 0 {
		return errors.New("no director asks this agent: see drover machines on a director")
	}

	for _, a := range s.Directors {
		switch {
		case a.Drain == nil:
			return fmt.Errorf("%s has not confirmed the drain", a.Name)
		case len(a.Drain.Kept) > 0:
			return fmt.Errorf("%s can't spare this server in %s", a.Name, strings.Join(a.Drain.Kept, ", "))
		case a.Drain.Connections > 0:
			return fmt.Errorf("%s still has open connections to this server: %d", a.Name, a.Drain.Connections)
		}
	}

	return nil
}

// A route is a director's address and the local address that it polls. A director drains each of this machine's
// addresses separately.
type route struct{ from, to string }

// A drain tracks this server's request to leave the pools, and each director's progress with it.
type drain struct {
	mu       sync.Mutex // protects what follows
	id       string     // empty unless a drain is requested
	deadline time.Time
	askers   map[route]Asker
	// emptied has the last drain in which the forwarding director had no connection left. That
	// director may then drop this server from its file, and stop asking.
	emptied map[service]string
}

// A service is a VIP, and the local address that serves it.
type service struct {
	vip netip.Addr
	to  string
}

// begin starts a drain and returns true. If a drain has already begun, it returns false and leaves the deadline as it
// is.
func (d *drain) begin(timeout time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.id != "" {
		return false
	}

	d.id = rand.Text()
	d.deadline = time.Now().Add(timeout)
	return true
}

func (d *drain) cancel() (was bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	was = d.id != ""
	d.id = ""
	return was
}

func (d *drain) current() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.id
}

func (d *drain) receive(r route, q wire.Question) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.askers == nil {
		d.askers = map[route]Asker{}
		d.emptied = map[service]string{}
	}

	if q.Drain != nil && q.Drain.Connections == 0 && len(q.Drain.Kept) == 0 {
		for _, vip := range q.Drain.Forwards {
			d.emptied[service{vip, r.to}] = q.Drain.ID
		}
	}

	d.askers[r] = Asker{
		Name:     cmp.Or(q.Director, r.from),
		Address:  r.from,
		LastSeen: time.Now(),
		Drain:    q.Drain,
		Unused:   q.Unused,
	}
}

func (d *drain) status() DrainStatus {
	d.mu.Lock()
	defer d.mu.Unlock()

	maps.DeleteFunc(d.askers, func(_ route, a Asker) bool { return time.Since(a.LastSeen) > forgetAfter })

	s := DrainStatus{Leaving: d.id != "", Directors: []Asker{}}
	for r, a := range d.askers {
		a.Drain = d.progress(r)
		s.Directors = append(s.Directors, a)
	}

	slices.SortFunc(s.Directors, func(a, b Asker) int { return cmp.Compare(a.Address, b.Address) })
	return s
}

func (d *drain) confirmedBy(a Asker) bool { return a.Drain != nil && a.Drain.ID == d.id }

// progress returns how far a director is with the current drain, or nil if it has not confirmed it.
// A synced copy can stay open for 15 minutes after its connection has ended, so copies count only
// until the director that forwards them has reported.
func (d *drain) progress(r route) *wire.DrainProgress {
	if !d.confirmedBy(d.askers[r]) {
		return nil
	}

	reported := d.askers[r].Drain
	progress := &wire.DrainProgress{ID: reported.ID, Connections: reported.Connections, Kept: reported.Kept}
	for vip, copies := range reported.Copies {
		known := d.emptied[service{vip, r.to}] == d.id
		for other, a := range d.askers {
			if other.to == r.to && d.confirmedBy(a) && slices.Contains(a.Drain.Forwards, vip) {
				known = true
			}
		}

		if known {
			progress.Connections -= copies
		}
	}

	return progress
}

// wait returns the status once every director has drained the server, the drain is cancelled, or its deadline has
// passed.
func (d *drain) wait(ctx context.Context) DrainStatus {
	d.mu.Lock()
	ctx, cancel := context.WithDeadline(ctx, d.deadline)
	d.mu.Unlock()
	defer cancel()

	for ticks := time.Tick(100 * time.Millisecond); ; {
		s := d.status()
		if !s.Leaving || !slices.ContainsFunc(s.Directors, Asker.busy) {
			return s
		}

		select {
		case <-ticks:
		case <-ctx.Done():
			return s
		}
	}
}
