package upstream

import (
	"container/list"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Errors returned by Pick.
var (
	ErrNoServer = errors.New("no server can take the request")
	ErrFull     = errors.New("all servers are at maxconn")
)

// A Pool picks servers for requests. It keeps its identity over reloads.
type Pool struct {
	name     string
	settings atomic.Pointer[model.Pool]
	emit     func(status.Event)
	returned *atomic.Bool // the Set's

	// Set.mu protects these.
	virtual config.VirtualServer // the pool in the terms of package pool
	found   []config.Found       // see foundBlocks
	quorum  bool
	sum     int
	since   time.Time // when quorum last changed

	mu          sync.Mutex // protects what follows; a writer of the first four holds Set.mu too
	servers     []*Server
	sorry       *Server   // nil if there is none, or its name has no address
	all         []*Server // servers and sorry
	sorryServes bool      // the pool has no quorum
	candidates  []*Server // scratch space
	queue       list.List // of *waiter
	budget      budget
	lastFull    time.Time // when ErrFull was last returned
}

// A Request is what Pick needs to know of a request.
type Request struct {
	Key    string    // the text to hash for ConsistentHash; without one, the servers take turns
	Cookie string    // the value of the pool's persistence cookie
	Tried  []*Server // these are not picked again
	// OnlyAccepting leaves out the servers that have just refused a connection.
	OnlyAccepting bool
	Repeatable    bool // another server can take it over, so it suits as a trial
}

// Config returns the pool's settings. The caller must not change them.
func (p *Pool) Config() *model.Pool { return p.settings.Load() }

// Pick returns the server for a request, which the caller must release. While all servers are at their limit, it waits
// in the pool's queue. The error is ErrNoServer, ErrFull or the context's error.
func (p *Pool) Pick(ctx context.Context, r Request) (*Server, error) {
	now := time.Now()

	p.mu.Lock()
	if len(r.Tried) == 0 {
		p.budget.request(now)
	}

	s, err := p.take(&r, now)
	if err != ErrFull {
		p.mu.Unlock()
		return s, err
	}

	return p.wait(ctx, r)
}

// PickAgain counts one more attempt of a request that has tried the server, unless that is down or full. If the request
// still has a slot there, that slot is as good as free. After true, the caller must release the server.
func (s *Server) PickAgain(hasSlot bool) bool {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()

	if s.share == 0 || s.avoided(time.Now()) || s.full() && !hasSlot {
		return false
	}

	s.active++
	s.requests++
	return true
}

// take chooses a server and counts the request. It returns ErrFull if waiting may help.
func (p *Pool) take(r *Request, now time.Time) (*Server, error) {
	s, err := p.choose(r, now)
	if err != nil {
		return nil, err
	}
	if s.full() {
		return nil, ErrFull
	}

	s.active++
	s.requests++

	if !s.refusing.IsZero() {
		s.avoidUntil = now.Add(avoidFor) // one request finds out, and the others stay away
	}
	if s.isOut() {
		s.tried = now // likewise
	}

	return s, nil
}

// choose returns the cookie's server, or else one from the first of these groups that has any: ordinary servers, backup
// servers, the sorry server, servers that refuse connections or are due for a trial.
func (p *Pool) choose(r *Request, now time.Time) (*Server, error) {
	if p.sorryServes {
		return p.chooseSorry(r)
	}

	if r.Cookie != "" {
		for _, s := range p.servers {
			if s.cookie == r.Cookie &&
				s.takesCookies &&
				!s.avoided(now) &&
				!s.keptFrom(r, now) &&
				!slices.Contains(r.Tried, s) {
				return s, nil
			}
		}
	}

	for _, backup := range [...]bool{false, true} {
		s, err := p.chooseAmong(r, func(s *Server) bool {
			return s.backup == backup && !s.avoided(now) && !s.keptFrom(r, now)
		})
		if err != ErrNoServer {
			return s, err
		}
	}

	// The sorry server stands in for servers that are gone, and not for those whose answers the caller has rejected.
	if !slices.ContainsFunc(p.servers, func(s *Server) bool { return s.share > 0 && !s.avoided(now) }) {
		if s, err := p.chooseSorry(r); err == nil {
			return s, nil
		}
	}

	if r.OnlyAccepting {
		return nil, ErrNoServer
	}

	return p.chooseAmong(r, func(s *Server) bool { return !s.waits(now) })
}

func (p *Pool) chooseSorry(r *Request) (*Server, error) {
	if p.sorry == nil || slices.Contains(r.Tried, p.sorry) {
		return nil, ErrNoServer
	}
	return p.sorry, nil
}

// chooseAmong runs the scheduler on the members of a group that can take the request.
func (p *Pool) chooseAmong(r *Request, member func(*Server) bool) (*Server, error) {
	err := ErrNoServer
	p.candidates = p.candidates[:0]
	for _, s := range p.servers {
		switch {
		case s.share == 0 || !member(s) || slices.Contains(r.Tried, s):
			continue
		case s.full():
			err = ErrFull
		default:
			p.candidates = append(p.candidates, s)
		}

		if s.backup && p.Config().OneBackup {
			break
		}
	}

	if len(p.candidates) == 0 {
		return nil, err
	}

	return p.schedule(p.candidates, r.Key), nil
}
