// Package machines is the part of a director that polls the agents on its real servers, and its peer directors, for
// their status.
package machines

import (
	"context"
	"net/netip"
	"sync"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Pools is what this part needs from the director's pools: draining the machines that ask for it. It is the only way in
// which an agent can change a director.
type Pools interface {
	// SetLeaving sets the addresses of the machines that request a drain, oldest request first.
	SetLeaving(context.Context, []netip.Addr) error
}

// A Part polls agents and peer directors. Without a machines block in the configuration, it opens no socket.
type Part struct {
	// Connections calls yield for each entry of the connection table, until it returns false. Set it before Run.
	Connections func(yield func(lvs.Connection) bool) error

	host     daemon.DirectorHost
	pools    Pools
	services func() ([]lvs.ServiceState, error)
	standby  func() ([]netip.Addr, error)

	mu       sync.Mutex // protects what follows, and the agents and peers themselves
	config   *config.Config
	plan     plan
	restart  context.CancelFunc // stops the polling that uses the previous configuration
	agents   []*agent           // by address
	peers    []*peer
	checks   []*clientCheck
	writers  *writers // the latest result of readWriters, or nil; never modified
	accepted acceptedOrder
	usage    *status.Usage // of this machine; never modified
}

// New returns the part that polls agents and peer directors. The given functions read the services
// and the VIPs on standby from the data path.
func New(host daemon.DirectorHost, pools Pools, services func() ([]lvs.ServiceState, error), standby func() ([]netip.Addr, error)) *Part {
	return &Part{host: host, pools: pools, services: services, standby: standby, restart: func() {}}
}

// Set stores the configuration and restarts all connections, so a reload also applies a new key.
func (p *Part) Set(c *config.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.config = c
	p.restart()
}

// SetServers implements daemon.ServerSetter.
func (p *Part) SetServers(c *config.Config) { p.Set(c) }

// Run polls the agents and peers until ctx ends.
func (p *Part) Run(ctx context.Context) (err error) {
	for err == nil && ctx.Err() == nil {
		asking, stop := context.WithCancel(ctx)

		p.mu.Lock()
		c := p.config
		p.restart = stop
		p.mu.Unlock()

		err = p.run(asking, c)
		stop()
	}

	return err
}

func (p *Part) run(ctx context.Context, c *config.Config) error {
	plan, err := newPlan(c)
	p.adopt(plan) // the plan is empty on an error, so no server stays drained and no stale figure looks current

	p.mu.Lock()
	p.checks = clientChecksOf(c, p.checks)
	p.mu.Unlock()

	p.drain(ctx)
	if err != nil {
		return err
	}

	all := p.newSites()
	defer all.close()

	var group sync.WaitGroup
	defer group.Wait()

	for _, a := range p.agents {
		group.Go(func() { p.pollAgent(ctx, plan, a) })
	}

	for _, d := range p.peers {
		group.Go(func() { p.pollPeer(ctx, plan, d) })
	}

	for _, check := range p.checks {
		group.Go(func() { p.runClientCheck(ctx, check, all) })
	}

	if len(p.peers) > 0 {
		group.Go(func() { p.answerPeers(ctx, plan) })
	}
	if len(p.agents) > 0 {
		group.Go(func() { p.measure(ctx) })
	}

	for len(p.agents) > 0 && sleep.ToTick(ctx, askEvery/2) == nil {
		p.drain(ctx)
	}

	<-ctx.Done()
	return nil
}

// adopt switches to a new plan, and keeps the state of the agents and peers that are still in it. Only adopt modifies
// p.agents and p.peers, and it runs while no polling goroutine does.
func (p *Part) adopt(plan plan) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.plan = plan
	p.agents = carryOver(p.agents, plan.addresses(), func(a netip.Addr) *agent {
		return &agent{contact: newContact(trust.Agent, a)}
	})
	p.peers = carryOver(p.peers, plan.peers, func(a netip.Addr) *peer {
		return &peer{contact: newContact(trust.Director, a)}
	})

	for _, a := range p.agents {
		a.duties = plan.servers[a.address]
	}
}

func carryOver[T interface{ at() netip.Addr }](old []T, addresses []netip.Addr, create func(netip.Addr) T) (list []T) {
	known := map[netip.Addr]T{}
	for _, m := range old {
		known[m.at()] = m
	}

	for _, a := range addresses {
		m, ok := known[a]
		if !ok {
			m = create(a)
		}
		list = append(list, m)
	}

	return list
}
