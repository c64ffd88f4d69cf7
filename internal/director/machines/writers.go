package machines

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// writerPools returns the names of the virtual servers that follow a database's primary.
func writerPools(c *config.Config) (names []string) {
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; hasWriterCheck(v) {
			names = append(names, v.Name)
		}
	}
	return names
}

func hasWriterCheck(v *config.VirtualServer) bool {
	for i := range v.RealServers {
		for j := range v.RealServers[i].Checks {
			if role := v.RealServers[i].Checks[j].Role(); role != nil && role.Writer {
				return true
			}
		}
	}

	return false
}

// writersLast is how long the status of the virtual servers that send writes to a MariaDB primary
// is cached, so that the polls of all agents can share it.
const writersLast = 100 * time.Millisecond

// writers is a snapshot of the writer pools: the virtual servers that send their clients to
// whichever MariaDB server is the primary.
type writers struct {
	at       time.Time
	director string
	pools    []status.VirtualStatus
	machines []*machine
}

// readWriters returns a snapshot of the writer pools that is at most maxAge old.
func (p *Part) readWriters(ctx context.Context, maxAge time.Duration) (*writers, error) {
	p.mu.Lock()
	names := p.plan.writers
	w := p.writers
	p.mu.Unlock()

	if len(names) == 0 {
		return &writers{}, nil
	}
	if w != nil && time.Since(w.at) < maxAge {
		return w, nil
	}

	s, err := p.host.Snapshot(ctx)
	if err != nil {
		return nil, err
	}

	w = &writers{at: s.At, director: s.Router, machines: p.machines()}
	for i := range s.VirtualServers {
		if slices.Contains(names, s.VirtualServers[i].Name) {
			w.pools = append(w.pools, s.VirtualServers[i])
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.writers = w
	return w, nil
}

// updateUnused recomputes which database servers in an agent's report would get no writes from this
// director if they became the primary. The next poll sends that list (a.unused) to the agent. If
// the pools can't be read in time, the previous list stays.
func (p *Part) updateUnused(ctx context.Context, a *agent) {
	p.mu.Lock()
	database := a.report.Database
	p.mu.Unlock()

	var list wire.Unused
	if database != nil {
		ctx, cancel := context.WithTimeout(ctx, askEvery/2)
		defer cancel()

		w, err := p.readWriters(ctx, writersLast)
		if err != nil {
			return
		}

		list = w.unused(database)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	a.unused = list
}

// checkTarget returns an error if q is a switchover to a server to which this director would send no writes.
func (p *Part) checkTarget(ctx context.Context, name string, q wire.Request) error {
	m := p.machineNamed(name)

	p.mu.Lock()

	// While a switchover runs, its target fails the writer check. That must not refuse a repeat of the order.
	repeated := q.ID != "" && p.accepted == acceptedOrder{name, q.ID}
	p.mu.Unlock()

	if q.Switchover == nil || m == nil || m.report.Database == nil || repeated || hasTaken(&m.report, q.ID) {
		return nil
	}

	w, err := p.readWriters(ctx, 0)
	if err != nil {
		return err
	}

	if err := w.unused(m.report.Database).Check(q.Switchover.To); err != nil {
		return control.Conflict("%s", err)
	}

	return nil
}

// hasTaken reports whether the agent has already accepted the order with this ID. Repeating such an order only returns
// its record.
func hasTaken(r *wire.Report, id string) bool {
	return id != "" &&
		r.Orders != nil &&
		slices.ContainsFunc(r.Orders.Records, func(o wire.Record) bool { return o.ID == id })
}

// machineNamed returns the machine with the given name or address, or nil.
func (p *Part) machineNamed(name string) *machine {
	address, _ := netip.ParseAddr(name) // a name leaves it zero
	for _, m := range p.machines() {
		if m.Name == name || slices.Contains(m.Addresses, address) {
			return m
		}
	}

	return nil
}
