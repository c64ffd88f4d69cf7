// Package zookeeper lists the providers of a Dubbo service in ZooKeeper, and watches them. It reads
// both layouts: Dubbo 2's by interface, and Dubbo 3's by application.
package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// leastInterval is the time from one reading to the next. Each change returns all children of a node.
	leastInterval = 100 * time.Millisecond
	// warmEvery is how often the weights of warming providers are computed.
	warmEvery = time.Second
	// renewAfter is the length of a session. No watch reports a change of rights, or of the password file.
	renewAfter = 5 * time.Minute
	// renewEmptyAfter is the same without any provider. ZooKeeper does not report a new node that we may not read.
	renewEmptyAfter = 5 * time.Second
)

// A Registry is the providers of one service. It implements discovery.Registry.
type Registry struct {
	source  discoverconf.ZooKeeperSource
	timeout time.Duration // for a connection to one host, and then for its session
}

// New returns the registry. It connects when it is watched.
func New(source *discoverconf.ZooKeeperSource) *Registry {
	return &Registry{source: *source, timeout: 5 * time.Second}
}

// Watch implements discovery.Registry.
func (r *Registry) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	return discovery.Follow(ctx, r.follow)
}

// follow sends the providers after each change, for one session. The end of a session that has worked is no error yet:
// another host may give the next.
func (r *Registry) follow(ctx context.Context, send func(discovery.Listing)) error {
	s, err := r.connect(ctx)
	if err != nil {
		return err
	}
	defer s.end(nil)

	if err := r.logIn(s); err != nil {
		return err
	}

	tree := newTree(&r.source)
	renew := time.After(renewAfter)
	for worked := false; ; worked = true {
		begin := time.Now()
		err := tree.read(s, s.changes.take())
		if cause := context.Cause(s.ctx); err != nil && cause != nil && !errors.Is(cause, errLost) {
			return fmt.Errorf("read from ZooKeeper: %w", cause) // we have refused a message
		} else if worked && errors.Is(err, errLost) {
			return nil
		} else if err != nil {
			return err
		}

		if !s.await(tree, send, renew) {
			return nil
		}

		_ = sleep.For(s.ctx, leastInterval-time.Since(begin)) // read notices the end
	}
}

func (r *Registry) logIn(s *session) error {
	if r.source.User == "" {
		return nil
	}

	password, err := discovery.ReadSecret(r.source.PasswordFile)
	if err != nil {
		return err
	}

	// ZooKeeper accepts any password. A wrong one shows when a node is read.
	if err := s.AddAuth("digest", []byte(r.source.User+":"+password)); err != nil {
		return fmt.Errorf("log in to ZooKeeper as %s: %w", r.source.User, explain(err))
	}

	return nil
}

// await sends the tree's providers, and again whenever warm-up changes a weight. It returns true
// when a watch fires, and false when the session is over.
func (s *session) await(t *tree, send func(discovery.Listing), renew <-chan time.Time) bool {
	var sent []discovery.Server
	for first := true; ; first = false {
		listing, warming := t.listing(time.Now())
		if first || !slices.Equal(listing.Servers, sent) {
			send(listing)
			sent = listing.Servers
		}

		if len(sent) == 0 {
			renew = time.After(renewEmptyAfter)
		}

		var warmer <-chan time.Time
		if warming {
			warmer = time.After(warmEvery)
		}

		select {
		case <-warmer:
		case <-s.changes.wake:
			return true
		case <-renew:
			return false
		case <-s.ctx.Done():
			return false
		}
	}
}
