package decide

import (
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// SeeCluster is the advice for a fault of the cluster of machines.
const SeeCluster = "see drover cluster status"

// Readiness returns why no replica would take over by itself if the primary died, and what to do about it. The cure is
// empty if another problem of the status has it. There must be a writable primary.
func (v *View) Readiness() (why, cure string) {
	p := v.Servers.Writer()

	switch {
	case v.TooFewMachines:
		return "two machines can't tell a dead peer from a cut cable, and need a third as witness",
			"make a token for it on a director: drover cluster token --role witness"
	case v.LacksRole != "":
		return v.LacksRole + " lacks the role database",
			"let it leave the cluster, and join with: drover cluster token --role database"
	case v.StoreDown:
		return store.ErrUnavailable.Error(), SeeCluster
	case v.QuorumRisk != "":
		return v.QuorumRisk, SeeCluster
	case !p.Protected():
		return p.Name + " has no replica that has all commits", ""
	}

	// A failover opens new sessions, so a session that still works is not enough.
	for _, s := range v.Servers {
		if session.IsRefusal(s.Err) || session.IsRefusal(s.LoginErr) {
			return s.Name + " refuses the login", ""
		}
	}

	if len(v.Servers.Witnesses(p)) < len(v.Servers)-1 {
		return "not all replicas acknowledge commits", ""
	}

	if risks := OutsiderRisks(v.Servers, p.Record.Ackers); len(risks) > 0 {
		return risks[0], ""
	}

	term, arbiters, hasTerm := p.Record.Term()
	open := arbiter.Motion{Term: term}
	announced := hasTerm && v.Tally.Motion == open

	switch {
	case !announced || v.LeaseHolder != p.Name:
		return "the agent of " + p.Name + " has not reported to the cluster",
			"check that it runs, has joined, and has failover auto"
	case !v.Tally.Carried(open, arbiters):
		return arbiter.ErrNoVotes.Error(), SeeCluster
	case v.Paused:
		return whyPaused, "on a director, run: drover cluster resume"
	case v.limitReached() != "":
		return v.limitReached(), "look for the cause in the agents' logs; the limit ends by itself"
	}

	return "", ""
}
