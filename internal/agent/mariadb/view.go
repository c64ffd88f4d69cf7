package mariadb

import (
	"strings"
	"time"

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
func (q *quorum) view(config *Config, l servers, self *server, keys store.State) *decide.View {
	roster := q.session.Roster()
	if q.counted.store != keys.Version || q.counted.roster != roster.Serial {
		q.counted = countedTally{Tally: q.Tally(keys), store: keys.Version, roster: roster.Serial}
	}

	v := &decide.View{
		Limit:           config.FailoverLimit,
		NeverAlone:      config.NeverAlone,
		Servers:         l.states(),
		Self:            &self.State,
		StoreDown:       keys.Err != nil,
		LeaseHolder:     q.leaseHolder(l, keys),
		Tally:           q.counted.Tally,
		RecentFailovers: q.recentFailovers(l, keys, config.FailoverLimit.Period),
		Arbiters:        decide.Arbiters(l.states(), roster.Machines),
		Paused:          roster.Paused,
	}

	// The voters of an external etcd are not in the roster.
	tooFewVoters := len(roster.Endpoints) == 0 && voters(roster.Machines) < 3
	v.TooFewMachines = len(v.Arbiters) < 3 || tooFewVoters

	for _, m := range roster.Machines {
		runsDatabase := l.at(m.Address.Addr().String()) != nil
		if runsDatabase && !access.MayFailOver(roster, m) {
			v.LacksRole = m.Name
		}
	}

	return v
}

// leaseHolder returns the name of the server that has the lease, or "" if the lease is free.
func (q *quorum) leaseHolder(l servers, keys store.State) string {
	value := keys.Find(q.Prefix() + leaseKey)
	if value.Version == 0 {
		return ""
	}

	holder, err := l.named(string(value.Data))
	if err != nil {
		return "another machine"
	}
	return holder.Name
}

// recentFailovers returns the number of automatic failovers within the period. It takes the highest count of the store
// and the servers' notes, so that neither a voter nor a clock can lift the limit.
func (q *quorum) recentFailovers(l servers, keys store.State, period time.Duration) int {
	count := 0
	for _, value := range keys.Values {
		if strings.HasPrefix(value.Key, q.Prefix()+recentKey) && !hasPassed(period, value.Data, l.latest().Heartbeat) {
			count++
		}
	}

	for _, s := range l.usable() {
		count = max(count, len(s.Record.RecentFailovers(period)))
	}

	return count
}

func voters(machines []cluster.Machine) (n int) {
	for _, m := range machines {
		if m.Voter {
			n++
		}
	}
	return n
}
