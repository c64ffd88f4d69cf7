// Package anycast is the part of a director that announces its VIPs by BGP, so that routers spread the clients over all
// directors. A VIP that this director can't serve is withdrawn, or announced as a last resort.
package anycast

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/parts/syncconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/bgp"
)

// Sync is what the part needs from connection sync.
type Sync interface {
	Synced() error       // nil if this director has the others' connections
	CanDrain() error     // nil if another director has ours, and announces
	PeerAnnounces() bool // another director announces all its VIPs, and none as a last resort
	SetWithdrawn(bool)
	SetLocal([]netipx.IPRange)                 // the local addresses that we announce
	PeersLocal() map[netipx.IPRange]netip.Addr // the peers' local addresses, and who announces them
}

// A Reporter is another part, whose status is a status.Section.
type Reporter interface{ Status() any }

// A session is a *bgp.WorkerSession, or a test's.
type session interface {
	Announce(map[netip.Addr]bgp.Attributes) error
	State() bgp.State
	Close(restarting bool)
}

// Options holds the part's dependencies.
type Options struct {
	Sync Sync
	// Pools reports the virtual servers. That is costly, so it is asked after its events, and seldom otherwise.
	Pools Reporter
	// DataPath are the parts that report which data path runs, its faults, and the outages.
	DataPath []Reporter
	// FollowBFD registers a callback for a BFD session that reaches or loses its neighbour.
	FollowBFD func(func(session string, reached bool, why string))
	DrainFile string
	// InterfaceTo returns the name of the interface that leads to a router, or "".
	InterfaceTo func(netip.Addr) string
	// CountOwned and EndOrphans are the methods of datapath.Table. They read the whole connection table.
	CountOwned func(ours func(netip.Addr) bool) (map[netip.Addr]int, error)
	EndOrphans func(orphaned func(netip.Addr) bool) error
	// KeepLocal receives the local addresses that a reload has removed, and that are announced for their last
	// connections.
	KeepLocal func([]netip.Addr)

	open func(bgp.Settings, func()) (session, error)
}

// A Part runs the BGP sessions. It is vital, and must stop before connection sync and BFD do.
type Part struct {
	host      daemon.DirectorHost
	options   Options
	wake      chan struct{}
	stale     atomic.Bool // the pools have changed
	bfdLost   sync.Map    // the reasons, by the name of the BFD session, until reconcile takes them
	published atomic.Pointer[status.BGP]
	unread    atomic.Pointer[[]status.LeftOut]          // the password files that the last reload could not use
	unrouted  atomic.Pointer[map[netip.Addr]netip.Addr] // by VIP, a local address whose route no router uses
	scans     sync.WaitGroup                            // of the connection table

	mu        sync.Mutex   // protects what follows; held during reconcile
	config    *bgpconf.BGP // nil: BGP is off, or the part has stopped
	synced    bool         // connection_sync is configured
	flushes   bool         // the director removes its services when it stops
	drain     *status.BGPDrain
	neighbors map[netip.Addr]*neighbor
	routes    map[netip.Addr]status.BGPRoute
	pools     status.Snapshot          // as of pools.At
	weakSince map[netip.Addr]time.Time // see giveWay
	vips      syncGate
	local     localState
}

// New returns the part.
func New(host daemon.DirectorHost, o Options) *Part {
	if o.open == nil {
		o.open = func(s bgp.Settings, changed func()) (session, error) { return bgp.OpenInWorker(s, changed) }
	}

	p := &Part{host: host, options: o, wake: make(chan struct{}, 1), neighbors: map[netip.Addr]*neighbor{}}
	var up sync.Map // by name; a BFD session that the router has never answered says nothing about the path
	o.FollowBFD(func(session string, reached bool, why string) {
		if reached {
			up.Store(session, true)
		} else if _, was := up.LoadAndDelete(session); was && p.published.Load() != nil {
			p.bfdLost.Store(session, why)
			p.notify()
		}
	})

	return p
}

func (p *Part) notify() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Emit implements daemon.Listener.
func (p *Part) Emit(e status.Event) { //nolint:gocritic // the interface takes a value
	switch e.Kind {
	case status.KindVirtual, status.KindSorry, status.KindServer, status.KindOverride, status.KindDataPath:
		p.stale.Store(true)
	default:
	}
}

// Set applies a configuration. Sessions whose settings and password are unchanged stay up.
func (p *Part) Set(c *config.Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.config == nil && bgpconf.Of(c) != nil {
		p.drain = readDrain(p.options.DrainFile)
	}

	p.config = bgpconf.Of(c)
	p.synced = syncconf.Of(c) != nil
	p.flushes = c.Global.FlushOnStop != config.FlushNothing
	p.setNeighbors()
	p.setLocal(c)
	p.stale.Store(true)
	p.reconcile()
	p.notify()
}

// pollInterval is how often the part reads what sends it no notice.
const pollInterval = 100 * time.Millisecond

// Run keeps the routes in line with what this director can serve. When ctx ends, it withdraws them.
func (p *Part) Run(ctx context.Context) error {
	for {
		var poll <-chan time.Time

		p.mu.Lock()
		began := time.Now()
		p.reconcile()

		if p.config != nil {
			poll = time.After(max(pollInterval, min(10*time.Since(began), time.Second)))
		}
		p.mu.Unlock()

		select {
		case <-poll:
		case <-p.wake:
		case <-ctx.Done():
			p.stop()
			p.scans.Wait()
			return nil
		}
	}
}

// stop withdraws the VIPs and ends the sessions. In between the routers follow, and connection sync hands over what
// still arrives here. The local addresses go last. With graceful restart the routes stay, because the data path does.
func (p *Part) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.config == nil {
		return
	}

	restarting := p.config.GracefulRestart > 0 && !p.flushes
	for _, n := range p.neighbors {
		if n.session != nil && !restarting {
			_ = n.session.Announce(p.localRoutes(n)) // closing withdraws them too
		}
	}

	if !restarting && p.attractsClients() {
		p.host.Emit(status.Event{
			Kind:    status.KindRoute,
			State:   "STOP",
			Message: "All VIPs are withdrawn",
			Reason:  "the director stops",
		})

		time.Sleep(p.config.WithdrawDelay)
	}

	for _, n := range p.neighbors {
		n.close(restarting)
	}

	p.config = nil
}

// Status returns the snapshot's section on BGP.
func (p *Part) Status() any {
	published := p.published.Load()
	unread := p.unread.Load()

	return status.Section(func(s *status.Snapshot) {
		s.BGP = published
		if unread != nil {
			s.LeftOut = slices.Concat(s.LeftOut, *unread) // the pools have set theirs
		}
	})
}
