package mariadb

import (
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/access"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// The database's own keys in the store, below the prefix of its arbiter.Group.
const (
	leaseKey  = "lease"   // has a server's name, and ends with its agent's lease
	recentKey = "recent/" // one key for each automatic failover; it expires after the limit's period
)

// A countedTally is a tally with the versions that it is valid for. Counting verifies a signature of each machine.
type countedTally struct {
	arbiter.Tally
	store  store.Version
	roster int64
}

// view combines the state of the servers l, of which self is the local one, with the roster and the store's keys.
func (q *quorum) view(config *Config, l servers, self *server, s store.State) *decide.View {
	roster := q.session.Roster()
	if q.counted.store != s.Version || q.counted.roster != roster.Serial {
		q.counted = countedTally{q.Tally(s), s.Version, roster.Serial}
	}

	v := &decide.View{
		Limit:      config.FailoverLimit,
		NeverAlone: config.NeverAlone,
		Servers:    l.states(),
		Self:       &self.State,
		StoreDown:  s.Err != nil,
		Tally:      q.counted.Tally,
		Arbiters:   decide.Arbiters(l.states(), roster.Machines),
		Paused:     roster.Paused,
	}

	v.TooFewMachines = len(v.Arbiters) < 3 || len(roster.Endpoints) == 0 && voters(roster.Machines) < 3
	for _, m := range roster.Machines {
		if !access.MayFailOver(roster, m) && l.at(m.Address.Addr().String()) != nil {
			v.LacksRole = m.Name
		}
	}

	if lease := s.Find(q.Prefix() + leaseKey); lease.Version != 0 {
		v.LeaseHolder = "another machine"
		if holder, err := l.named(string(lease.Data)); err == nil {
			v.LeaseHolder = holder.Name
		}
	}

	for _, value := range s.Values {
		if strings.HasPrefix(value.Key, q.Prefix()+recentKey) {
			v.RecentFailovers++
		}
	}

	for _, each := range l.usable() {
		v.RecentFailovers = max(v.RecentFailovers, len(each.Record.RecentFailovers(config.FailoverLimit.Period)))
	}

	return v
}

func voters(machines []cluster.Machine) (n int) {
	for _, m := range machines {
		if m.Voter {
			n++
		}
	}
	return n
}
