// Package succession moves a tree's origin when that server is gone, to a copy that is known to be complete.
//
// The origin holds a lease in the cluster's store. A free lease is necessary for a move, but never
// enough: the receivers must also have lost the origin on their own connections, and agree on who
// follows it. See docs/design/files.md.
package succession

import (
	"context"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	leaseTime  = 5 * time.Second
	lookEvery  = 250 * time.Millisecond
	retryAfter = 2 * time.Second
	storeSkew  = 2 * lookEvery // how much later another server may see a change in the store
)

// A Tree is this server's copy of a tree, with its connections to the other servers.
type Tree interface {
	Claim() wire.Claim
	// Evidence returns what has arrived from the origin under this claim.
	Evidence(wire.Claim) Evidence
	// Poll asks the other servers, the origin too, and returns the opinions of the servers that answer.
	Poll(context.Context, wire.Claim) map[string]Opinion
	// Succeed makes this server the origin in the given epoch, unless the claim or the copy has changed.
	Succeed(from wire.Claim, epoch uint64) error
}

// Evidence is what a receiver knows of the origin. Zero times mean never.
type Evidence struct {
	Heard    time.Time // when the last byte came
	Complete time.Time // this copy has all that the origin had at that time
	Unfit    string    // what is wrong with this copy
}

// Options say which tree a Keeper is for.
type Options struct {
	Name    string
	Self    string
	Servers []string // all that have the tree, in the order of succession
	Tree    Tree
	Waits   func(reason string) // is called when the reason changes; it may be nil
}

// A Keeper holds the lease while this server is the origin, and takes over when it may.
type Keeper struct {
	Options

	mu      sync.Mutex       // protects what follows
	session *cluster.Session // nil outside Run
	started time.Time
	state   store.State
	claim   wire.Claim // that free is about
	free    time.Time  // since when the origin has no lease; zero if it has one, or we can't tell
	last    move
	reason  string
}

// New returns a Keeper that waits for Run.
func New(o Options) *Keeper { return &Keeper{Options: o} }

func (k *Keeper) prefix() string    { return "files/" + k.Name + "/" }
func (k *Keeper) leaseName() string { return k.prefix() + "origin" }

// Run works until ctx or the session ends.
func (k *Keeper) Run(ctx context.Context, session *cluster.Session) {
	ctx, stop := context.WithCancel(ctx)
	var helpers sync.WaitGroup
	k.reset(session)
	defer k.reset(nil)
	defer helpers.Wait()
	defer stop()

	helpers.Go(func() {
		select {
		case <-session.Done():
			stop()
		case <-ctx.Done():
		}
	})

	helpers.Go(func() {
		for state := range session.Store().Watch(ctx, k.prefix()) {
			k.observe(session, state)
		}
	})

	for pause := lookEvery; sleep.For(ctx, pause) == nil; {
		claim := k.Tree.Claim()
		pause = lookEvery

		if claim.Origin == k.Self {
			k.setReason("")
			k.hold(ctx, session.Store(), claim)
			continue
		}

		_, fit, reason := k.judge(claim)
		if fit {
			reason = k.takeOver(ctx, session, claim)
			pause = retryAfter
		}

		if ctx.Err() == nil {
			k.setReason(reason)
		}
		if k.Tree.Claim() != claim {
			pause = 0
		}
	}
}

func (k *Keeper) reset(session *cluster.Session) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.session = session
	k.started = time.Now()
	k.state = store.State{Err: store.ErrUnavailable}
	k.free = time.Time{}
	k.reason = ""
}

// hold holds the lease until the claim changes, or the lease is lost. When the agent stops, the
// lease runs out by itself, so a restart moves nothing.
func (k *Keeper) hold(ctx context.Context, s store.Store, claim wire.Claim) {
	lease, err := s.Grant(ctx, leaseTime)
	if err != nil {
		return
	}

	reign, end := context.WithCancel(ctx)
	defer end()

	go func() {
		for k.Tree.Claim() == claim && sleep.For(reign, lookEvery) == nil {
		}
		end()
	}()

	if held, err := store.Hold(reign, s, lease, k.leaseName(), store.HoldOptions{Data: []byte(k.Self)}); err == nil {
		select {
		case <-held.Lost():
		case <-reign.Done():
		}
	}

	lease.Detach()
	if ctx.Err() == nil {
		_ = lease.Revoke(ctx) // else it expires
	}
}

// Active reports whether this server takes part. Only then may others rely on its lease.
func (k *Keeper) Active() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.session != nil
}

// Paused reports whether an operator has paused the cluster's automatic actions.
func (k *Keeper) Paused() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.session != nil && k.session.Roster().Paused
}

// Reason returns why the origin stays on a server that is gone, or "".
func (k *Keeper) Reason() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.reason
}

func (k *Keeper) setReason(reason string) {
	k.mu.Lock()
	changed := k.reason != reason
	k.reason = reason
	k.mu.Unlock()

	if changed && reason != "" && k.Waits != nil {
		k.Waits(reason)
	}
}
