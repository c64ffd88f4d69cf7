package discovery

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// ranks are the classes of servers. The servers of one class serve only while all servers of the earlier classes are
// down. A leaving server is in no class.
var ranks = []status.Fallback{"", status.ToBackups, status.ToDrained}

func rankOf(s *Server) int {
	switch {
	case leaves(*s):
		return len(ranks)
	case s.Drained():
		return 2
	case s.Backup:
		return 1
	}

	return 0
}

// chooseFallback picks the first class with a server that is up. A server without a result yet
// keeps its class in service, but does not bring it back.
func (l *List) chooseFallback(health Health) {
	current := slices.Index(ranks, l.Fallback)
	first := len(ranks)
	for i := range l.Servers {
		s := &l.Servers[i]
		if rank := rankOf(s); s.Refused == "" && rank < first {
			if h := health(s.Endpoint()); h == pool.Up || h == pool.Unchecked && rank >= current {
				first = rank
			}
		}
	}

	if first < len(ranks) {
		l.Fallback = ranks[first]
	} else if !slices.ContainsFunc(l.Servers, func(s Server) bool { return s.Refused == "" && rankOf(&s) == current }) {
		l.Fallback = ""
	}
}

// Found returns the servers that are not refused, each with the weight that it should have now.
func (l *List) Found() []config.Found {
	serving := slices.Index(ranks, l.Fallback)
	found := make([]config.Found, 0, len(l.Servers))
	for i := range l.Servers {
		s := &l.Servers[i]
		if s.Refused != "" {
			continue
		}

		f := config.Found{Addr: s.Endpoint(), Weight: s.Weight, HasWeight: s.HasWeight, Leaving: leaves(*s)}
		if rankOf(s) > serving {
			f.Weight = 0
			f.HasWeight = true
		} else if s.Drained() {
			f.HasWeight = false
		}

		found = append(found, f)
	}

	return found
}
