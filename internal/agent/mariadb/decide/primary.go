package decide

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// Superseded returns an error if another server shows that the given primary may have been
// replaced, or may lack commits. It ignores unreachable servers.
func Superseded(l topology.Servers, primary *topology.State) error {
	for _, s := range l.Usable() {
		switch {
		case s == primary:
		case s.Record.Epoch < primary.Record.Epoch && !s.Follows(primary.Address): // it has yet to rejoin
		case !s.Follows(primary.Address):
			return fmt.Errorf("%s no longer replicates from it", s.Name)
		case !primary.Writable && len(primary.History.Lacks(s.Received())) > 0:
			return fmt.Errorf("%s has transactions that it lacks, up to %s", s.Name, s.Received())
		}
	}

	return nil
}

// MayReopen returns nil if a restarted primary may become writable again, or else the reason why it must stay
// read-only.
func MayReopen(l topology.Servers, primary *topology.State) error {
	if silent := l.Silent(); len(silent) > 0 {
		return fmt.Errorf("%s can't be reached and may have replaced it", silent)
	}
	return Superseded(l, primary)
}

// RefusingPrimary returns a server that refuses the login and that the others take for the primary,
// or nil. If no other server answers, any that refuses may be the primary.
func RefusingPrimary(l topology.Servers) *topology.State {
	if l.Writer() != nil {
		return nil
	}

	name := l.Latest().Name
	for _, s := range l.Where(func(s *topology.State) bool { return session.IsRefusal(s.Err) }) {
		if name == "" ||
			name == s.Name ||
			slices.ContainsFunc(l, func(r *topology.State) bool { return r.Follows(s.Address) }) {
			return s
		}
	}

	return nil
}
