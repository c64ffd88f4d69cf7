package mariadb

import (
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/access"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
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
func (q *quorum) view(config *Config, l servers, self *server, s store.State) *view {
	roster := q.session.Roster()
	if q.counted.store != s.Version || q.counted.roster != roster.Serial {
		q.counted = countedTally{q.Tally(s), s.Version, roster.Serial}
	}
	v := &view{
		config: config, servers: l, self: self, away: s.Err != nil, tally: q.counted.Tally,
		arbiters: l.arbiters(roster.Machines), paused: roster.Paused,
	}
	v.tooFew = len(v.arbiters) < 3 || len(roster.Endpoints) == 0 && voters(roster.Machines) < 3
	for _, m := range roster.Machines {
		if !access.MayFailOver(roster, m) && l.at(m.Address.Addr().String()) != nil {
			v.lacksRole = m.Name
		}
	}
	if lease := s.Find(q.Prefix() + leaseKey); lease.Version != 0 {
		v.holder = "another machine"
		if holder, err := l.named(string(lease.Data)); err == nil {
			v.holder = holder.Name
		}
	}
	for _, value := range s.Values {
		if strings.HasPrefix(value.Key, q.Prefix()+recentKey) {
			v.recent++
		}
	}
	for _, each := range l.usable() {
		v.recent = max(v.recent, len(each.record.recentFailovers(config.FailoverLimit.Period)))
	}
	return v
}

// quorumRisk returns why losing the machine of the primary p would prevent a failover, or "".
func quorumRisk(c *census.Census, p *server, arbiters []string) string {
	survives := func(id string) bool {
		m, _ := c.Roster.Find(id)
		_, present := c.Seen.Present[id]
		return present && m.Address.Addr() != p.Address
	}
	seats, left := 0, 0
	for _, m := range c.Roster.Machines {
		if seat, ok := c.Seat(m); ok && !seat.Learner {
			if seats++; survives(m.ID) {
				left++
			}
		}
	}
	switch {
	case len(c.Roster.Endpoints) == 0 && (2*left <= seats || seats < 3):
		return "too few of etcd's voters are there"
	case !arbiter.Majority(arbiters, survives):
		return "too few of the directors, witnesses and database servers are there"
	}
	return ""
}

func voters(machines []cluster.Machine) (n int) {
	for _, m := range machines {
		if m.Voter {
			n++
		}
	}
	return n
}
