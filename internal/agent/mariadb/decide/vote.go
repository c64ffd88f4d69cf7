package decide

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
)

// Arbiters returns the IDs of the machines that vote: directors first, then witnesses and the database's own servers. A
// machine that only serves the web has no vote, even if it is a voter in etcd.
func Arbiters(l topology.Servers, machines []cluster.Machine) []string {
	var directors, others []string
	for _, m := range machines {
		if slices.Contains(m.Roles, cluster.Director) {
			directors = append(directors, m.ID)
		} else if slices.Contains(m.Roles, cluster.Witness) || l.At(m.Address.Addr().String()) != nil {
			others = append(others, m.ID)
		}
	}

	slices.Sort(directors)
	slices.Sort(others)
	return append(directors, others...)
}

// NeedsVote reports whether the last primary may have gone on alone in a way that the replicas
// can't see. The record r is the newest that next has. No vote is needed if that primary answers,
// is read-only, and has nothing that next lacks.
func NeedsVote(l topology.Servers, next *topology.State, r *topology.Record) bool {
	if _, _, automatic := r.Term(); !automatic {
		return false
	}
	if anyFollowsSilent(l) {
		return true
	}

	for _, s := range l {
		isLastPrimary := s.ClaimsPrimary() && s.Record.Epoch == l.Latest().Epoch
		if isLastPrimary && !s.Writable && lacking(next, s) == nil {
			return false
		}
	}

	return true
}

// AloneRisk returns the risk of replacing a primary without the arbiters' votes, which have failed with the error why.
func AloneRisk(primary string, why error) string {
	return fmt.Sprintf("%s may have committed alone: %v", primary, why)
}

// QuorumRisk returns why losing the machine of the primary p would prevent a failover, or "".
func QuorumRisk(c *census.Census, p *topology.State, arbiters []string) string {
	survives := func(id string) bool {
		m, _ := c.Roster.Find(id)
		_, present := c.Seen.Present[id]
		return present && m.Address.Addr() != p.Address
	}

	var voters, survivors int
	for _, m := range c.Roster.Machines {
		seat, ok := c.Seat(m)
		if !ok || seat.Learner {
			continue
		}

		voters++
		if survives(m.ID) {
			survivors++
		}
	}

	embedsEtcd := len(c.Roster.Endpoints) == 0
	etcdSurvives := voters >= 3 && 2*survivors > voters

	switch {
	case embedsEtcd && !etcdSurvives:
		return "too few of etcd's voters are there"
	case !arbiter.Majority(arbiters, survives):
		return "too few of the directors, witnesses and database servers are there"
	}

	return ""
}
