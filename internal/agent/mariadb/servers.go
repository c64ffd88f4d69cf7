package mariadb

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

type servers []*server

func (l servers) where(keep func(*server) bool) servers {
	return slices.DeleteFunc(slices.Clone(l), func(s *server) bool { return !keep(s) })
}

func (l servers) without(some ...*server) servers {
	return l.where(func(s *server) bool { return !slices.Contains(some, s) })
}

func (l servers) usable() servers { return l.where((*server).Usable) }

func (l servers) silent() servers { return l.where(func(s *server) bool { return s.Err != nil }) }

func (l servers) names() []string {
	names := make([]string, len(l))
	for i, s := range l {
		names[i] = s.Name
	}
	return names
}

func (l servers) String() string { return l.states().String() }

func (l servers) named(name string) (*server, error) {
	if i := slices.Index(l.names(), name); i >= 0 {
		return l[i], nil
	}
	return nil, fmt.Errorf("no server is named %q: expected one of %s", name, l)
}

func (l servers) inParallel(f func(*server)) {
	var all sync.WaitGroup
	for _, s := range l {
		all.Go(func() { f(s) })
	}
	all.Wait()
}

// refresh rereads the facts of the servers in parallel. A server that fails counts as down, and has the error in Err.
func (l servers) refresh(ctx context.Context) {
	l.inParallel(func(s *server) { _ = s.refresh(ctx) })
}

// states returns the servers without their sessions. The states are no copies: they change when a server is read again.
func (l servers) states() topology.Servers {
	states := make(topology.Servers, len(l))
	for i, s := range l {
		states[i] = &s.State
	}
	return states
}

// owner returns the server that an element of l.states() belongs to, or nil for nil.
func (l servers) owner(state *topology.State) *server {
	for _, s := range l {
		if &s.State == state {
			return s
		}
	}
	return nil
}

// The following methods are those of topology.Servers, for callers that need the sessions too.

func (l servers) primary() *server          { return l.owner(l.states().Primary()) }
func (l servers) writer() *server           { return l.owner(l.states().Writer()) }
func (l servers) at(address string) *server { return l.owner(l.states().At(address)) }
func (l servers) latest() topology.Record   { return l.states().Latest() }

func (l servers) witnesses(primary *server) servers {
	witnesses := l.states().Witnesses(&primary.State)
	return l.where(func(s *server) bool { return slices.Contains(witnesses, &s.State) })
}
