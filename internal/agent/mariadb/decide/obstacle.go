package decide

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

const whyPaused = "the cluster is paused"

// ErrCantCommit is why a primary that answers, but finishes no commit, counts as down.
var ErrCantCommit = errors.New("it can't commit")

// voteObstacle returns why the agent may not take an action that needs a vote, or "". The argument refusal is the
// action's own obstacle, or nil.
func (v *View) voteObstacle(refusal error) string {
	switch {
	case v.Paused:
		return whyPaused
	case v.StoreDown:
		return store.ErrUnavailable.Error()
	case refusal != nil:
		return refusal.Error()
	}

	return ""
}

// AloneObstacle returns why the writable primary may not go on alone, or "".
func (v *View) AloneObstacle() string {
	if v.NeverAlone {
		return "drover.conf says without_replica wait"
	}

	refusal := cmp.Or(Superseded(v.Servers, v.Servers.Writer()), v.refusesAlone())
	return v.voteObstacle(refusal)
}

// refusesAlone returns an error if the store already shows that the primary can't go on alone.
func (v *View) refusesAlone() error {
	p := v.Servers.Primary()
	term, _, _ := p.Record.Term()

	// A primary that is alone already announces its term before it asks for the vote.
	if p.Record.Alone != topology.NotAlone && v.Tally.Motion.Compare(term) < 0 {
		return nil
	}

	return v.Tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Alone})
}

// FailoverObstacle returns why no server may take over, or "". A primary that is still writable counts as down.
func (v *View) FailoverObstacle() string {
	if why := v.voteObstacle(nil); why != "" {
		return why
	}
	if p := RefusingPrimary(v.Servers); p != nil {
		return p.Name + " refuses the login"
	}

	l := withoutWriter(v.Servers)
	ranked := rank(l)
	if len(ranked) == 0 {
		return "no replica can take over"
	}

	next := ranked[0]
	oldName := l.Latest().Name
	risks := promotionRisks(l, next)

	// The proof can't see that a primary went on alone while it was cut off. Only the votes show that.
	if r := FinalRecord(l); r != nil && len(risks) == 0 && NeedsVote(l, next, r) {
		term, _, _ := r.Term()
		if err := v.Tally.Allows(arbiter.Motion{Term: term, Outcome: arbiter.Replace}); err != nil {
			risks = append(risks, AloneRisk(oldName, err))
		}
	}
	if len(risks) > 0 {
		return "commits could be lost: " + strings.Join(risks, "; ")
	}

	// Making the same primary writable again does not count against the limit.
	if next.Name == oldName {
		return ""
	}
	return v.limitReached()
}

// limitReached returns a sentence if failover_limit allows no more failovers, and otherwise "".
func (v *View) limitReached() string {
	if err := v.Limit.Check(v.RecentFailovers); err != nil {
		return err.Error()
	}
	return ""
}

// withoutWriter returns l with a silent server in place of the writable primary.
func withoutWriter(l topology.Servers) topology.Servers {
	all := slices.Clone(l)
	if i := slices.Index(l, l.Writer()); i >= 0 {
		all[i] = &topology.State{Member: l[i].Member, Err: ErrCantCommit}
	}
	return all
}
