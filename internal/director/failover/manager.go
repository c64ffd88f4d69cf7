// Package failover runs the configured virtual routers. It connects their state machines (package
// vrrp) to their trackers, to their addresses (package announce), and to the data path, which
// balances a VIP's packets only while this host is MASTER.
package failover

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A Manager runs the virtual routers of this host. Create one with New.
type Manager struct {
	mover

	// OnInvalid is called for each faulty advert, and must not block. Set it before Run.
	OnInvalid func(instance string, kind vrrp.Fault, sender netip.Addr)

	host       daemon.DirectorHost
	path       DataPath
	sync       Sync
	changes    chan vrrp.Change
	runner     *vrrp.Runner
	announcer  *announce.Manager
	trackers   *trackers
	vipState   vipState
	local      map[string][]announce.Address // of the last Set
	localMover *localMover

	mu           sync.Mutex // protects what follows
	config       *config.Config
	instances    []vrrpconf.Instance
	oldInstances []vrrpconf.Instance      // the instances before the last reload
	vips         map[netip.Addr]bool      // of all current instances
	vipsByName   map[string][]netip.Addr  // by instance
	leaving      map[netip.Addr]time.Time // see noteLeaving
	renewFailed  bool                     // the last lease renewal failed, and that was logged
}

// New returns a Manager, which is a vital part of the director.
func New(host daemon.DirectorHost, path DataPath, pools Pools, connSync Sync, neighbours Neighbours) *Manager {
	m := &Manager{
		host:    host,
		path:    path,
		sync:    connSync,
		changes: make(chan vrrp.Change, 1024),
		leaving: map[netip.Addr]time.Time{},
	}

	m.announcer = announce.NewManager(announce.Options{
		Kernel:      &announce.Host{},
		OnOwnership: m.updateDataPath,
		Log:         func(text string) { host.Log.Error(text) },
	})
	m.localMover = newLocalMover(m.announcer)

	m.runner = vrrp.NewRunner(vrrp.Options{
		Open:     openSocket,
		SetOwned: m.announcer.SetOwned,
		Reannounce: func(name string) {
			m.awaitSync()
			m.announcer.Reannounce(name)
		},
		AnnounceSource: m.announcer.AnnounceOnce,
		Behind:         connSync.Behind,
		RenewLease:     m.renewLeases,
		OnChange: func(c vrrp.Change) {
			m.noteLeaving(c)
			m.queueChange(c)
		},
		OnInvalid: func(name string, kind vrrp.Fault, sender netip.Addr) {
			if m.OnInvalid != nil {
				m.OnInvalid(name, kind, sender)
			}
		},
		Log: func(name, text string) {
			if name != "" {
				text = "(" + name + ") " + text
			}
			host.Log.Warn(text)
		},
	})

	m.mover = mover{m.runner}
	m.trackers = newTrackers(m.runner, host.Log)

	neighbours.Follow(m.trackers.queueBFDChange)
	pools.AfterRepair(m.announcer.Refresh)

	return m
}

// openSocket opens the kind of VRRP socket that key describes.
func openSocket(key vrrp.SocketKey) (vrrp.Conn, error) {
	switch {
	case key.MAC != vrrp.MAC{}:
		return vrrp.ListenVMAC(key)
	case key.AH:
		return vrrp.ListenAH(context.Background(), key)
	}

	return vrrp.Listen(context.Background(), key)
}

// awaitSync keeps the data path from resetting the connections that a peer is about to sync. It does not block.
func (m *Manager) awaitSync() {
	if m.path.Await != nil && m.sync.HasPeers() {
		m.path.Await()
	}
}

// Run runs the virtual routers until ctx ends. Each MASTER then resigns and removes its addresses.
func (m *Manager) Run(ctx context.Context) error {
	// Addresses are removed after the priority 0 adverts are sent, so the announcer must outlive the runner.
	announcerCtx, stopAnnouncer := context.WithCancel(context.WithoutCancel(ctx))

	var announcer, others sync.WaitGroup
	announcer.Go(func() { m.announcer.Run(announcerCtx) })
	others.Go(func() { m.trackers.run(ctx) })
	others.Go(func() { m.localMover.run(ctx, m.host.Log.Warn) })
	others.Go(func() { m.emitChanges(ctx, m.applied) })

	m.runner.Run(ctx)

	stopAnnouncer()
	announcer.Wait()
	others.Wait()

	// The remaining events come last, so that notify_stop scripts find the addresses gone.
	for range len(m.changes) {
		m.emit(<-m.changes)
	}

	return nil
}

// Set applies a configuration. Virtual routers that it doesn't change keep running undisturbed.
func (m *Manager) Set(c *config.Config) {
	began := time.Now()
	local := m.localAddresses(c)

	m.mu.Lock()
	first := m.config == nil
	m.config = c
	m.oldInstances = m.instances
	m.instances = c.VRRP.Instances

	// The trackers read the old map of VIPs without this lock, so it is replaced and not cleared.
	m.vips = map[netip.Addr]bool{}
	m.vipsByName = map[string][]netip.Addr{}
	instances, resources := routersOf(c, local)
	for i := range resources {
		res := &resources[i]
		for _, vip := range res.Addresses {
			m.vips[vip.Prefix.Addr()] = true
			m.vipsByName[res.Name] = append(m.vipsByName[res.Name], vip.Prefix.Addr())
		}
	}
	vips := m.vips
	m.mu.Unlock()

	if first {
		m.runner.DelayStart(c.Global.StartupDelay)
	}

	m.announcer.SetRateLimits(rateLimitsOf(&c.VRRP))

	static := staticOf(&c.VRRP)
	static.Addresses = append(static.Addresses, local[staticName]...)
	addIPVLANs(c.VRRP.Instances, resources, &static, announce.TryIPVLAN, m.host.Log)
	resources = append(resources, static)

	m.trackers.set(c, vips, func(in vrrp.Inputs) {
		// A MASTER that this reload restarts or puts into FAULT must not get the new file's VIPs,
		// not even for a moment.
		m.announcer.Batch(func() {
			m.localMover.set(c, resources)
			m.announcer.SetOwned(map[string]bool{staticName: true})
			m.runner.Set(instances, in)
		})
	})

	if c.Global.RestateOnReload {
		m.runner.Restate(began)
	}
}

// renewLeases extends a MASTER's leases on its VIPs, in the kernel and in the data path. It is
// called after each advert.
func (m *Manager) renewLeases(name string, lasts time.Duration) {
	m.announcer.AdvertSent(name)
	if m.path.Renew == nil {
		return
	}

	m.mu.Lock()
	vips := m.vipsByName[name]
	failed := m.renewFailed
	m.mu.Unlock()

	err := m.path.Renew(vips, lasts)
	if err != nil && !failed {
		m.host.Log.Warn("can't renew this director's lease in the data path: "+
			"if the director dies, the data path goes on answering ARP for its VIPs", "error", err)
	}

	m.mu.Lock()
	m.renewFailed = err != nil
	m.mu.Unlock()
}
