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

	host      daemon.DirectorHost
	path      DataPath
	sync      Sync
	changes   chan vrrp.Change
	runner    *vrrp.Runner
	announcer *announce.Manager
	trackers  *trackers
	vipState  vipState
	local     map[string][]announce.Address // of the last Set
	placer    *localMover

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
	r := &Manager{
		host:    host,
		path:    path,
		sync:    connSync,
		changes: make(chan vrrp.Change, 1024),
		leaving: map[netip.Addr]time.Time{},
	}

	r.announcer = announce.NewManager(announce.Options{
		Kernel:      &announce.Host{},
		OnOwnership: r.updateDataPath,
		Log:         func(text string) { host.Log.Error(text) },
	})

	r.placer = newLocalMover(r.announcer)
	r.runner = vrrp.NewRunner(vrrp.Options{
		Open: func(at vrrp.SocketKey) (vrrp.Conn, error) {
			switch {
			case at.MAC != vrrp.MAC{}:
				return vrrp.ListenVMAC(at)
			case at.AH:
				return vrrp.ListenAH(context.Background(), at)
			}

			return vrrp.Listen(context.Background(), at)
		},
		SetOwned: r.announcer.SetOwned,
		Reannounce: func(name string) {
			r.await()
			r.announcer.Reannounce(name)
		},
		AnnounceSource: r.announcer.AnnounceOnce,
		Behind:         connSync.Behind,
		RenewLease:     r.renewLeases,
		OnChange: func(c vrrp.Change) {
			r.noteLeaving(c)
			r.queueChange(c)
		},
		OnInvalid: func(name string, kind vrrp.Fault, sender netip.Addr) {
			if r.OnInvalid != nil {
				r.OnInvalid(name, kind, sender)
			}
		},
		Log: func(name, text string) {
			if name != "" {
				text = "(" + name + ") " + text
			}
			host.Log.Warn(text)
		},
	})

	r.mover = mover{r.runner}
	r.trackers = newTrackers(r.runner, host.Log)
	neighbours.Follow(r.trackers.queueBFDChange)
	pools.AfterRepair(r.announcer.Refresh)

	return r
}

func (r *Manager) await() {
	if r.path.Await != nil && r.sync.HasPeers() {
		r.path.Await()
	}
}

// Run runs the virtual routers until ctx ends. Each MASTER then resigns and removes its addresses.
func (r *Manager) Run(ctx context.Context) error {
	// Addresses are removed after the priority 0 adverts are sent, so the announcer must outlive the runner.
	announcing, end := context.WithCancel(context.WithoutCancel(ctx))
	var announcer, others sync.WaitGroup
	announcer.Go(func() { r.announcer.Run(announcing) })
	others.Go(func() { r.trackers.run(ctx) })
	others.Go(func() { r.placer.run(ctx, r.host.Log.Warn) })
	others.Go(func() { r.emitChanges(ctx, r.applied) })
	r.runner.Run(ctx)
	end()
	announcer.Wait()
	others.Wait()

	for range len(r.changes) { // last, so that notify_stop scripts find the addresses gone
		r.emit(<-r.changes)
	}

	return nil
}

// Set applies a configuration. Virtual routers that it doesn't change keep running undisturbed.
func (r *Manager) Set(c *config.Config) {
	began := time.Now()
	local := r.localAddresses(c)
	r.mu.Lock()
	first := r.config == nil
	r.config, r.instances, r.oldInstances = c, c.VRRP.Instances, r.instances
	r.vips = map[netip.Addr]bool{}
	r.vipsByName = map[string][]netip.Addr{}
	instances, resources := routersOf(c, local)
	for i := range resources {
		held := &resources[i]
		for _, vip := range held.Addresses {
			r.vips[vip.Prefix.Addr()] = true
			r.vipsByName[held.Name] = append(r.vipsByName[held.Name], vip.Prefix.Addr())
		}
	}
	vips := r.vips
	r.mu.Unlock()

	if first {
		r.runner.DelayStart(c.Global.StartupDelay)
	}
	r.announcer.SetRateLimits(rateLimitsOf(&c.VRRP))
	static := staticOf(&c.VRRP)
	static.Addresses = append(static.Addresses, local[staticName]...)
	addIPVLANs(c.VRRP.Instances, resources, &static, announce.TryIPVLAN, r.host.Log)
	resources = append(resources, static)
	r.trackers.set(c, vips, func(in vrrp.Inputs) {
		// A MASTER that this reload restarts or puts into FAULT must not get the new file's VIPs,
		// not even for a moment.
		r.announcer.Batch(func() {
			r.placer.set(c, resources)
			r.announcer.SetOwned(map[string]bool{staticName: true})
			r.runner.Set(instances, in)
		})
	})
	if c.Global.RestateOnReload {
		r.runner.Restate(began)
	}
}

// renewLeases extends a MASTER's leases on its VIPs, in the kernel and in the data path. It is
// called after each advert.
func (r *Manager) renewLeases(name string, lasts time.Duration) {
	r.announcer.AdvertSent(name)
	if r.path.Renew == nil {
		return
	}

	r.mu.Lock()
	vips := r.vipsByName[name]
	failed := r.renewFailed
	r.mu.Unlock()

	err := r.path.Renew(vips, lasts)
	if err != nil && !failed {
		r.host.Log.Warn("can't renew this director's lease in the data path: if the director dies, the data path goes on answering ARP for its VIPs", "error", err)
	}

	r.mu.Lock()
	r.renewFailed = err != nil
	r.mu.Unlock()
}
