package mariadb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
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
		session, err := cluster.Await(ctx, clusterFolder())
		if err == nil {
			if session.CheckAddress() == nil { // a copy of the machine must not take its lease
				p.steer(ctx, session)
			}
			session.Close()
		}

		p.state.Store(&store.State{Err: store.ErrUnavailable})
		select { // the status shows why the folder can't be read
		case <-ctx.Done():
		case <-time.After(watchEvery):
		}
	}
}

// steer acts until ctx ends, or the machine leaves the cluster or its address.
func (p *pilot) steer(ctx context.Context, session *cluster.Session) {
	c, err := p.open()
	if err != nil {
		return
	}

	p.session.Store(session)
	defer p.session.Store(nil)

	p.quorum = c.quorumOver(session)
	p.lease = lease{store: session.Store(), key: p.quorum.Prefix() + leaseKey, name: c.self.Name}
	defer p.lease.detach()

	var all sync.WaitGroup
	defer all.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	wake := make(chan struct{}, 1)
	p.monitors = nil
	for _, s := range c.servers {
		m := newMonitor(s.Member)
		p.monitors = append(p.monitors, m)
		all.Go(func() { m.run(ctx, c, func() { signal(wake) }) })
	}

	all.Go(func() {
		for s := range session.Store().Watch(ctx, p.quorum.Prefix()) {
			if last := p.state.Swap(&s); last.Find(p.lease.key).Version != s.Find(p.lease.key).Version {
				p.resample()
			}
			signal(wake)
		}
	})

	for {
		select {
		case <-ctx.Done():
			return
		case <-session.Done():
			return
		case <-sleep.Tick(decideEvery):
		case <-wake:
		}

		if p.stopwatch.SinceCommit >= decide.AloneAfter && session.CheckAddress() != nil { // a primary at another address must let its lease run out
			return
		}

		p.step(ctx, slices.Index(c.servers, c.self))
	}
}

func (p *pilot) resample() {
	for _, m := range p.monitors {
		signal(m.wake)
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
	var l servers
	for _, m := range p.monitors {
		l = append(l, m.sample())
	}

	if slices.ContainsFunc(l, func(s *server) bool { return errors.Is(s.Err, errNotConnected) }) {
		return
	}

	state := *p.state.Load()
	v := p.quorum.view(&p.config, l, l[self], state)
	p.stopwatch.Update(time.Now(), v.Servers)
	v.SinceCommit = p.stopwatch.SinceCommit
	v.SinceWritable = p.stopwatch.SinceWritable

	switch {
	case !v.DeservesLease():
		p.lease.release(ctx, state)
	case !v.StoreDown && !p.lease.valid(state) && (v.LeaseHolder == "" || v.LeaseHolder == v.Self.Name):
		_ = p.lease.acquire(ctx) // the next step tries again
	}

	due, _ := v.Decide()
	if due == decide.Nothing {
		if v.Servers.Writer() != nil && v.SinceCommit < decide.AloneAfter {
			p.failure.Store(new(string))
		}
		return
	}

	if !p.retry.allows(time.Now(), due, l.latest().Epoch) {
		return
	}

	err := p.act(ctx, due, v)
	p.resample()
	if errors.Is(err, errBusy) || errors.Is(err, errNotNeeded) || errors.Is(err, store.ErrChanged) || ctx.Err() != nil {
		err = nil
	}

	p.retry.record(time.Now(), err)

	var failure string
	if err != nil {
		failure = fmt.Sprintf("can't %s: %s", due, oneLine(err))
	}

	if last := p.failure.Swap(&failure); *last != failure && err != nil {
		p.emit(daemon.Event{
			State:   "FAILED",
			Subject: v.Self.Name,
			Level:   slog.LevelWarn,
			Message: v.Self.Name + " " + failure,
		})
	}
}
