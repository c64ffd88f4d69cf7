package decide

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// Superseded returns an error if another server shows that the given primary may have been
// replaced, or may lack commits. It ignores unreachable servers.
func Superseded(l topology.Servers, primary *topology.State) error {
	for _, s := range l.Usable() {
		follows := s.Follows(primary.Address)
		awaitsRejoin := !follows && s.Record.Epoch < primary.Record.Epoch
		if s == primary || awaitsRejoin {
			continue
		}

		if !follows {
			return fmt.Errorf("%s no longer replicates from it", s.Name)
		}

		// A writable primary goes on committing, so a replica that was read later would seem to have more.
		if !primary.Writable && len(primary.History.Lacks(s.Received())) > 0 {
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
	for _, s := range l {
		mayBePrimary := name == "" || name == s.Name || hasFollower(l, s)
		if mayBePrimary && session.IsRefusal(s.Err) {
			return s
		}
	}

	return nil
}
