package census

import (
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
)

// An Action is one change on the way to the voters that Pick wants.
type Action int

// The values of Action. A machine gets its seat by Appoint, AddLearner and Promote, and loses it by Unseat and Dismiss.
const (
	Nothing    Action = iota // the voters are right
	Appoint                  // mark the machine as a voter in the roster, so that the others accept it as a peer
	AddLearner               // add it to etcd
	Promote                  // let it vote
	Unseat                   // remove a member from etcd
	Dismiss                  // take the mark away
	Wait                     // the next change needs a machine that is away
)

// A Step is an action with its object.
type Step struct {
	Action  Action
	Machine cluster.Machine // zero for a member of etcd that is not in the roster
	Member  uint64          // etcd's ID, for Promote and Unseat
}

// Next returns the next change of voters. New voters are complete before old ones go, so the cluster keeps its quorum.
// The step depends on the census alone, so any director can go on where another has stopped.
func (c *Census) Next() Step {
	if len(c.Roster.Endpoints) > 0 {
		return Step{}
	}

	want := Pick(c.Roster, c.Seen.Present)
	wanted := func(m cluster.Machine) bool {
		return slices.ContainsFunc(want, func(w cluster.Machine) bool { return w.ID == m.ID })
	}
	for _, seat := range c.Members {
		i := slices.IndexFunc(c.Roster.Machines, func(m cluster.Machine) bool {
			return m.Voter && m.EtcdAddress() == seat.Address
		})
		if i < 0 {
			return Step{Action: Unseat, Member: seat.ID}
		}

		m := c.Roster.Machines[i]

		// etcd takes one learner at a time, so one that is not coming must not hold the place.
		p, present := c.Seen.Present[m.ID]
		if p.LostSeat == seat.ID || (seat.Learner && (!present || !wanted(m))) {
			return Step{Unseat, m, seat.ID}
		}
	}

	for _, m := range c.Roster.Machines {
		_, present := c.Seen.Present[m.ID]
		switch seat, seated := c.Seat(m); {
		case m.Voter && !seated && (!present || !wanted(m)):
			return Step{Action: Dismiss, Machine: m}
		case seated && seat.Learner:
			return Step{Promote, m, seat.ID}
		}
	}

	for _, m := range want {
		_, seated := c.Seat(m)
		if !m.Voter {
			return Step{Action: Appoint, Machine: m}
		} else if !seated {
			return Step{Action: AddLearner, Machine: m}
		}
	}

	return c.surplus(want, wanted)
}

// surplus returns the step that removes a voter that is not wanted, first one that is away.
func (c *Census) surplus(want []cluster.Machine, wanted func(cluster.Machine) bool) (step Step) {
	for _, m := range c.Roster.Machines {
		if seat, seated := c.Seat(m); seated && !wanted(m) {
			step = (Step{Unseat, m, seat.ID})
			if !c.present(m) {
				return step
			}
		}
	}

	if step.Action == Unseat &&
		!c.Seen.Present[step.Machine.ID].Leaving &&
		slices.ContainsFunc(want, func(m cluster.Machine) bool { return !c.present(m) }) {
		return Step{Action: Wait} // a running voter is worth more than a tidy number
	}

	return step
}

func (c *Census) present(m cluster.Machine) bool {
	_, present := c.Seen.Present[m.ID]
	return present
}
