// Package peersync runs connection sync between directors as configured: with Drover's own protocol
// (connection_sync), and with the IPVS protocol (lvs_sync_daemon), whose master and backup roles
// follow a VRRP instance.
package peersync

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A Table is a handle on the data path's connection table. Each IPVS sync daemon, and Drover's own sync, opens its own.
type Table interface {
	connsync.Table
	Len() int // number of connections; safe for concurrent use
	Close() error
}

// Pools connects sync to the director's pools, for what directors share besides connections:
// overrides, and the number of virtual servers without quorum. Neither its methods nor the
// callbacks may block.
type Pools interface {
	// Share registers callbacks that receive the overrides, and the number of virtual servers
	// without quorum, whenever they change.
	Share(overrides func(*connsync.Overrides), unserved func(int))
	// ReceiveOverrides accepts the overrides of another director.
	ReceiveOverrides([]connsync.Override)
}

// A Manager starts and stops connection sync as configured: Drover's own protocol, and IPVS sync
// daemons. Its methods are safe for concurrent use.
type Manager struct {
	// RunDaemon runs an IPVS sync daemon until ctx ends. It is connsync.Run unless it is replaced before Run.
	RunDaemon func(context.Context, lvs.SyncDaemon, connsync.Options) error
	// Services returns the data path's services with their counters. Set it before Run.
	Services func() ([]lvs.ServiceState, error)
	// NoteBehind is called each second while sync lacks some of the peers' connections. Replace it before Run.
	NoteBehind func()

	open     func() Table
	pools    Pools
	log      *slog.Logger
	wake     chan struct{}
	stopping <-chan struct{}

	skips     skipWatch
	unserved  atomic.Int64 // virtual servers without a quorum
	withdrawn atomic.Bool
	local     atomic.Pointer[[]netipx.IPRange] // see SetLocal
	overrides atomic.Pointer[connsync.Overrides]

	mu           sync.Mutex // protects what follows
	config       *config.Config
	needsOptions bool // of config
	forOwners    bool // the same: peers must forward with our local addresses, which 0.3.0 can't
	states       map[string]vrrp.State
	jobs         map[string]*job
	peer         *connsync.Peer // nil unless the connection_sync job is running
	table        Table          // that job's
}

// A job runs one form of connection sync: an IPVS sync daemon, or Drover's own protocol. Its name encodes all of its
// settings, so a changed setting replaces the job.
type job struct {
	name  string
	run   func(context.Context) error
	stop  context.CancelFunc
	ended chan struct{}
	stats *connsync.Stats // only for an IPVS sync daemon
	role  lvs.SyncRole
}

// New returns a Manager, which is a vital part of the director. Each job calls open for its own
// handle on the connection table.
func New(host daemon.DirectorHost, open func() Table, pools Pools) *Manager {
	k := &Manager{
		RunDaemon:  connsync.Run,
		NoteBehind: func() {},
		open:       open,
		log:        host.Log,
		pools:      pools,
		stopping:   host.Stopping,
		wake:       make(chan struct{}, 1),
		states:     map[string]vrrp.State{},
		jobs:       map[string]*job{},
	}

	k.overrides.Store(connsync.NewOverrides(nil))
	k.SetLocal(nil)
	pools.Share(k.setOverrides, k.setUnserved)

	return k
}

// setOverrides replaces the overrides that we send to other directors.
func (k *Manager) setOverrides(w *connsync.Overrides) {
	k.overrides.Store(w)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.peer != nil {
		k.peer.OverridesChanged()
	}
}

// Set applies a configuration. Connection sync and IPVS sync daemons keep running if their settings are unchanged.
func (k *Manager) Set(c *config.Config) {
	needs := needsOptions(c)
	forOwners := c.AnnouncesFullNAT()

	k.mu.Lock()
	k.config = c
	k.needsOptions = needs
	k.forOwners = forOwners
	k.mu.Unlock()

	k.notify()
}

// setUnserved sets the number of local virtual servers without quorum, which we send to other directors.
func (k *Manager) setUnserved(n int) { k.unserved.Store(int64(n)) }

// Changed records a VRRP instance's new state, so that the IPVS sync daemon can switch roles.
func (k *Manager) Changed(c vrrp.Change) {
	select {
	case <-k.stopping: // the daemons keep their roles during shutdown
		return
	default:
	}

	if c.Group {
		return
	}

	k.mu.Lock()
	k.states[c.Name] = c.To
	k.mu.Unlock()

	k.notify()
}

func (k *Manager) notify() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Run runs the configured connection sync and IPVS sync daemons until ctx ends, and waits for them to stop.
func (k *Manager) Run(ctx context.Context) error {
	for {
		k.reconcile(ctx)

		select {
		case <-k.wake:

		case <-ctx.Done():
			k.mu.Lock()
			jobs := k.jobs
			k.mu.Unlock()

			for _, j := range jobs {
				<-j.ended
			}

			return nil
		}
	}
}

// reconcile stops the sync jobs (IPVS sync daemons, or Drover's own protocol) that the
// configuration and the VRRP states no longer call for, and starts the missing ones.
func (k *Manager) reconcile(ctx context.Context) {
	k.mu.Lock()
	desired := map[string]*job{}
	for _, j := range k.desiredJobs() {
		desired[j.name] = j
	}

	var gone []*job
	for name, j := range k.jobs {
		if desired[name] == nil {
			gone = append(gone, j)
			delete(k.jobs, name)
		}
	}
	k.mu.Unlock()

	for _, j := range gone { // first, so that new jobs can reuse their ports
		j.stop()
		<-j.ended
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	for name, j := range desired {
		if k.jobs[name] == nil {
			k.jobs[name] = j
			k.start(ctx, j)
		}
	}
}

// retryDelay is the pause before another attempt to start connection sync or an IPVS sync daemon. A start can fail, for
// example, because the interface doesn't exist yet.
const retryDelay = 5 * time.Second

func (k *Manager) start(ctx context.Context, j *job) {
	ctx, j.stop = context.WithCancel(ctx)
	j.ended = make(chan struct{})
	go func() {
		defer close(j.ended)

		for ctx.Err() == nil {
			if err := j.run(ctx); err != nil {
				k.log.Error("can't send connections to other directors: trying again", "error", err)
			}

			select {
			case <-ctx.Done():
			case <-time.After(retryDelay):
			}
		}
	}()
}
