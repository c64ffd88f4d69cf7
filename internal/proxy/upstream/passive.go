package upstream

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	mostDoublings = 3 // of the time for which a server stays out
	// trialWait is how long a trial waits for a request that another server can take over. Then any request will do.
	trialWait = time.Second
)

// withoutKeyword applies to a pool without passive_check. There the losses of one crash count once,
// and only Blame takes a server out.
var withoutKeyword = model.Passive{Failures: 3, Time: avoidFor}

// A standing is what a server's last requests say about it. Pool.mu protects it.
type standing struct {
	streak int       // failures in a row
	fault  string    // the last of them
	from   time.Time // the results of requests that began earlier are outdated

	out       time.Time // since when it is out; zero while it serves
	tried     time.Time // when it last got or failed a request while it was out
	doublings int
	early     bool      // its next trial comes because the last servers fail too
	back      time.Time // when it last returned
	rising    bool      // its share is not yet whole
	ejections uint64
}

func (p *Pool) passive() *model.Passive {
	if c := p.Config().Passive; c != nil {
		return c
	}
	return &withoutKeyword
}

func (s *Server) isOut() bool { return !s.out.IsZero() }

func (s *Server) nextTrial() time.Time { return s.tried.Add(s.pool.passive().Time << s.doublings) }

// waits reports whether the server is out, and its trial is not yet due.
func (s *Server) waits(now time.Time) bool { return s.isOut() && now.Before(s.nextTrial()) }

// keptFrom reports whether the server is out, and r is a poor trial: it would have no second chance.
func (s *Server) keptFrom(r *Request, now time.Time) bool {
	if !s.isOut() {
		return false
	}
	if s.waits(now) || len(r.Tried) > 0 {
		return true
	}

	// A request that can't be repeated becomes the trial only after a further trialWait.
	return !r.Repeatable && s.waits(now.Add(-trialWait))
}

// Succeed records that the server has begun a good response to a request that it got at the given time.
func (s *Server) Succeed(began time.Time) {
	if !s.suspect.Load() {
		return
	}

	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()

	switch {
	case !s.isOut():
		s.acquit()
	case !began.Before(s.from):
		s.acquit()
		s.back = time.Now()
		s.limitShare(0)
		s.pool.returned.Store(true)
		s.emitStanding("UP", "answers again", "")
		s.pool.dispatch(true)
	}
}

func (s *Server) acquit() {
	s.streak = 0
	s.out = time.Time{}
	s.suspect.Store(false)
}

// Fail records that the server has failed a request that it got at the given time. fault completes "the request ...".
func (s *Server) Fail(began time.Time, fault string) {
	p := s.pool
	now := time.Now()

	p.mu.Lock()
	defer p.mu.Unlock()

	if began.Before(s.from) {
		return
	}

	s.suspect.Store(true)
	s.streak++
	s.fault = fault

	if p.Config().Passive == nil {
		s.from = now
	}

	switch in, out := p.othersThan(s); {
	case s.isOut() && s.early: // the request may be one that fails everywhere
		s.from = now
		s.tried = now
		s.early = false
	case s.isOut():
		s.from = now
		s.tried = now
		s.doublings = min(s.doublings+1, mostDoublings)
	case !s.failing():
	case !p.spares(s): // s must stay although it fails, so the servers that are out may be better
		for _, other := range p.servers {
			other.tried = time.Time{}
			other.early = true
		}
	case p.Config().Passive != nil && in > out:
		s.leave(now)
	}
}

// Blame records that another server has answered a request which this one has not. So the request
// is not at fault, and the server may leave even if half of the pool is out.
func (s *Server) Blame() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()

	if !s.isOut() && s.failing() && s.pool.spares(s) {
		s.leave(time.Now())
	}
}

func (s *Server) failing() bool { return s.streak >= s.pool.passive().Failures && s.works() }

// leave takes the server out: for longer if it has returned only recently.
func (s *Server) leave(now time.Time) {
	s.doublings = min(s.doublings+1, mostDoublings)
	if now.Sub(s.back) > s.pool.passive().Time<<mostDoublings {
		s.doublings = 0
	}

	s.out = now
	s.from = now
	s.tried = now
	s.early = false
	s.ejections++
	s.emitStanding("DOWN", "is left out", s.failingReason())
}

// works reports whether the server would get new clients, were it not out. A sorry server has no share.
func (s *Server) works() bool { return s.share > 0 && s.refusing.IsZero() }

// othersThan counts the other servers that work.
func (p *Pool) othersThan(s *Server) (in, out int) {
	for _, other := range p.servers {
		switch {
		case other == s || !other.works():
		case other.isOut():
			out++
		default:
			in++
		}
	}

	return in, out
}

// spares reports whether the servers that get requests have the quorum without s, which may be nil.
func (p *Pool) spares(s *Server) bool {
	weight := 0
	for _, other := range p.servers {
		if other != s && other.works() && !other.isOut() {
			weight += int(other.state.Weight)
		}
	}

	return weight >= max(p.Config().Quorum, 1)
}

// recall brings servers back while the others are too few. Call it whenever one may have stopped working.
func (p *Pool) recall() {
	for {
		i := slices.IndexFunc(p.servers, func(s *Server) bool { return s.isOut() && s.works() })
		if i < 0 || p.spares(nil) {
			return
		}
		p.servers[i].acquit()
		p.servers[i].emitStanding("UP", "gets requests again", "too few others serve")
	}
}

// rise lets the share of a server that has returned grow with the time. The caller holds Set.mu too.
func (s *Server) rise(now time.Time) {
	if s.rising {
		s.limitShare(float64(now.Sub(s.back)) / float64(max(s.pool.passive().Time, s.settings.SlowStart)))
	}
}

// limitShare keeps the server's share within a part of its weight, but at least a tenth.
func (s *Server) limitShare(part float64) {
	s.rising = part < 1
	if s.rising {
		s.share = min(s.share, int64(s.state.Weight)*int64(max(part, 0.1)*fullShare))
	}
}
