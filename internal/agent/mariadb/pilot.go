package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	decideEvery = 250 * time.Millisecond
	// missedBeats is how long the heartbeat may seem to stand still in a calm cluster. Beats and samples drift.
	missedBeats = 3 * beatEvery
	// autoLockWait outlasts most repairs. A command's lock makes the agent decide again later.
	autoLockWait = 500 * time.Millisecond
)

// A pilot is the loop behind failover auto: it watches the servers and the store, decides, and acts.
type pilot struct {
	config Config
	secret secret
	emit   func(daemon.Event)
	unused func() wire.Unused

	session atomic.Pointer[cluster.Session] // while it steers
	state   atomic.Pointer[store.State]     // the database's keys
	failure atomic.Pointer[string]          // of the last action, until that is no longer due

	quorum    *quorum
	lease     lease
	monitors  []*monitor
	stopwatch decide.Stopwatch
	retry     retry
}

func newPilot(c *Cluster, emit func(daemon.Event)) *pilot {
	p := &pilot{config: c.config, secret: c.secret, emit: emit, unused: func() wire.Unused { return c.Unused }}
	p.state.Store(&store.State{Err: store.ErrUnavailable})
	p.failure.Store(new(string))
	return p
}

// run waits until the machine is in a cluster, and then acts until ctx ends.
func (p *pilot) run(ctx context.Context) {
	for ctx.Err() == nil {
		// After an error, the status shows why the cluster's folder can't be read.
		membership, err := cluster.Await(ctx, clusterFolder())
		if err == nil {
			// A copy of this machine at another address must not take the machine's lease.
			if membership.CheckAddress() == nil {
				p.steer(ctx, membership)
			}
			membership.Close()
		}

		p.state.Store(&store.State{Err: store.ErrUnavailable})

		select {
		case <-ctx.Done():
		case <-time.After(watchEvery):
		}
	}
}

// steer acts until ctx ends, or the machine leaves the cluster or its address.
func (p *pilot) steer(ctx context.Context, membership *cluster.Session) {
	c, err := p.open()
	if err != nil {
		return
	}

	p.session.Store(membership)
	defer p.session.Store(nil)

	p.quorum = c.quorumOver(membership)

	// The lease is not released at the end, so that a restarted agent can resume it.
	p.lease = lease{store: membership.Store(), key: p.quorum.Prefix() + leaseKey, name: c.self.Name}
	defer p.lease.detach()

	var watchers sync.WaitGroup
	defer watchers.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	wake := make(chan struct{}, 1)
	changed := func() { signal(wake) }

	// The list of monitors must be complete before watchStore reads it.
	p.monitors = nil
	for _, s := range c.servers {
		m := newMonitor(s.Member)
		p.monitors = append(p.monitors, m)
		watchers.Go(func() { m.run(ctx, c, changed) })
	}
	watchers.Go(func() { p.watchStore(ctx, membership.Store(), changed) })

	for {
		select {
		case <-ctx.Done():
			return
		case <-membership.Done():
			return
		case <-sleep.Tick(decideEvery):
		case <-wake:
		}

		// A primary whose address has changed must let its lease run out.
		if p.stopwatch.SinceCommit >= decide.AloneAfter && membership.CheckAddress() != nil {
			return
		}

		p.step(ctx, slices.Index(c.servers, c.self))
	}
}

// watchStore keeps p.state up to date until ctx ends. It calls changed after each update.
func (p *pilot) watchStore(ctx context.Context, from store.Store, changed func()) {
	for keys := range from.Watch(ctx, p.quorum.Prefix()) {
		previous := p.state.Swap(&keys)

		// A change of the lease hints at a change of the primary.
		if previous.Find(p.lease.key).Version != keys.Find(p.lease.key).Version {
			p.resample()
		}

		changed()
	}
}

// resample makes all monitors read their servers at once.
func (p *pilot) resample() {
	for _, m := range p.monitors {
		signal(m.wake)
	}
}

// setCalm allows the monitors to ping their servers. When the calm ends, they read their servers at once.
func (p *pilot) setCalm(calm bool) {
	for _, m := range p.monitors {
		wasCalm := m.calm.Swap(calm)
		if wasCalm && !calm {
			signal(m.wake)
		}
	}
}

// open returns a Cluster of its own for one action.
func (p *pilot) open() (*Cluster, error) {
	c, err := newCluster(p.config, nil)
	if err != nil {
		return nil, err
	}

	c.secret = p.secret
	c.quorum = p.quorum
	c.lockWait = autoLockWait

	return c, nil
}

// step takes or frees the lease, and runs the action that is due. self is the index of the local server.
func (p *pilot) step(ctx context.Context, self int) {
	var samples servers
	anyPinged := false
	for _, m := range p.monitors {
		s, pinged := m.sample()
		samples = append(samples, s)
		anyPinged = anyPinged || pinged
	}

	// A server without a first sample would look dead.
	if slices.ContainsFunc(samples, func(s *server) bool { return errors.Is(s.Err, errNotConnected) }) {
		return
	}

	keys := *p.state.Load()
	v := p.quorum.view(&p.config, samples, samples[self], keys)

	p.stopwatch.Update(time.Now(), v.Servers)
	v.SinceCommit = p.stopwatch.SinceCommit
	v.SinceWritable = p.stopwatch.SinceWritable

	p.reconcileLease(ctx, v, keys)

	action, _ := v.Decide()
	p.setCalm(action == decide.Nothing && v.Servers.Healthy() && v.SinceCommit < missedBeats)

	if action == decide.Nothing {
		// The status shows the last failure until writes work again.
		writesWork := v.Servers.Writer() != nil && v.SinceCommit < decide.AloneAfter
		if writesWork {
			p.failure.Store(new(string))
		}
		return
	}

	// An action needs whole samples. setCalm has requested them, and each causes another step.
	if anyPinged {
		return
	}

	if p.retry.allows(time.Now(), action, v.Servers.Latest().Epoch) {
		p.attempt(ctx, action, v)
	}
}

// reconcileLease acquires the lease while the local server is a working primary, and releases it otherwise.
func (p *pilot) reconcileLease(ctx context.Context, v *decide.View, keys store.State) {
	if !v.DeservesLease() {
		p.lease.release(ctx, keys)
		return
	}

	available := v.LeaseHolder == "" || v.LeaseHolder == v.Self.Name
	if available && !v.StoreDown && !p.lease.valid(keys) {
		_ = p.lease.acquire(ctx) // the next step tries again
	}
}

// attempt runs an action, and records its result. A failure that repeats raises only one event.
func (p *pilot) attempt(ctx context.Context, action decide.Action, v *decide.View) {
	err := p.act(ctx, action, v)
	p.resample()

	// It is no failure if a command or another agent came first, or if this agent is stopping.
	preempted := errors.Is(err, errBusy) || errors.Is(err, errNotNeeded) || errors.Is(err, store.ErrChanged)
	if preempted || ctx.Err() != nil {
		err = nil
	}

	p.retry.record(time.Now(), err)
	if err == nil {
		p.failure.Store(new(string))
		return
	}

	failure := fmt.Sprintf("can't %s: %s", action, oneLine(err))
	previous := p.failure.Swap(&failure)
	if *previous != failure {
		p.report("FAILED", "%s %s", v.Self.Name, failure)
	}
}
