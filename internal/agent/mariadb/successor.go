package mariadb

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/wire"
)

// successor returns the replica that takes over from the primary old in a switchover: the replica named to, or the most
// advanced replica if to is empty.
func (l servers) successor(old *server, to string) (*server, error) {
	fit := l.usable().where(func(s *server) bool { return s.canSucceed(old) })

	// A replica whose data differs may take over only if no equal replica can.
	if equal := fit.where(l.equal); len(equal) > 0 {
		differing := fit.where(l.differs)
		if chosen, err := differing.named(to); err == nil {
			return nil, errDiffers(chosen, equal[0])
		}
		fit = fit.without(differing...)
	}

	if to != "" {
		fit = fit.where(func(s *server) bool { return s.Name == to })
	}

	switch {
	case len(fit) == 0 && to != "":
		return nil, fmt.Errorf("%s is not a working replica of %s: see drover mariadb status", to, old.Name)
	case len(fit) == 0:
		return nil, fmt.Errorf("%s has no working replica: see drover mariadb status", old.Name)
	case !l.states().HasMajority():
		return nil, fmt.Errorf("a switchover needs more than half of the servers, and only %s are there", l.usable())
	}

	return fit.mostAdvanced(), nil
}

// bestSuccessor returns the most advanced replica that can take over from the primary (old), and that is not in avoid.
func (l servers) bestSuccessor(old *server, avoid wire.Unused) (*server, error) {
	if _, err := l.successor(old, ""); err != nil {
		return nil, err
	}

	var fit servers
	var lastRefusal error
	for _, s := range l.without(old) {
		if _, err := l.successor(old, s.Name); err != nil {
			continue
		}

		if err := avoid.Check(s.Name); err != nil {
			lastRefusal = err
			continue
		}

		fit = append(fit, s)
	}

	if len(fit) == 0 {
		return nil, lastRefusal
	}
	return fit.mostAdvanced(), nil
}

// mostAdvanced returns the server that has applied the most. In a tie, the first server wins.
func (l servers) mostAdvanced() (best *server) {
	for _, s := range l {
		if best == nil || best.Applied.Behind(s.Applied) > 0 {
			best = s
		}
	}
	return best
}

// canSucceed reports whether s is a read-only replica that will have exactly the transactions of the primary p.
func (s *server) canSucceed(p *server) bool {
	if !s.replicates(p) || s.Writable {
		return false
	}

	missesNothing := !s.mismatched(p) && s.Source.Filter == ""
	return missesNothing && len(s.foreign(p)) == 0
}

// replicates reports whether s receives and applies the transactions of the primary p.
func (s *server) replicates(p *server) bool {
	return s.Follows(p.Address) && s.Source.Running() && !s.Broken()
}
