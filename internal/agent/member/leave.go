package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// changeTimeout bounds the wait for a change of voters.
const changeTimeout = 45 * time.Second

// A Leaver is a part of the agent that has something to hand over before its machine leaves. An error stops the leave.
type Leaver interface {
	Leave(ctx context.Context) error
}

// leavers are the parts that are asked, in this order: what can fail comes before the registration is deleted.
var leavers = []string{"mariadb", "files", "offer"}

// A LeaveRequest asks the agent to take its machine out of the cluster.
type LeaveRequest struct {
	// Force makes the machine forget the cluster even if a step fails.
	Force bool `json:"force,omitempty"`
}

// A LeaveResult lists the steps that failed in a forced leave.
type LeaveResult struct {
	Skipped []string `json:"skipped,omitempty"`
	Listed  bool     `json:"listed,omitempty"` // the cluster still lists the machine
}

// CheckLeave returns an error if the cluster can't go on without this machine.
func CheckLeave(s *cluster.Session) error {
	r := s.Roster()
	if len(r.Machines) > 1 && s.Self().Has(cluster.Director) && len(r.With(cluster.Director)) == 1 {
		return errors.New("this is the last director: join another one, or have the other machines leave first")
	}
	return nil
}

func (m *member) leaveCluster(ctx context.Context, request LeaveRequest) (result LeaveResult, err error) {
	if len(m.session.Roster().Machines) > 1 {
		m.say(func(p *census.Presence) { p.Leaving = true })
		defer m.say(func(p *census.Presence) { p.Leaving = false })

		for _, step := range []func(context.Context) error{m.giveUpSeat, m.handOverParts, m.signOff} {
			err = step(ctx)
			if err != nil && (!request.Force || ctx.Err() != nil) {
				return result, err
			} else if err != nil {
				result.Skipped = append(result.Skipped, err.Error())
			}
		}

		result.Listed = err != nil
	}

	m.leave()
	<-m.ended
	return result, nil
}

// giveUpSeat waits until a director has replaced this machine as a voter.
func (m *member) giveUpSeat(ctx context.Context) error {
	if err := CheckLeave(m.session); err != nil {
		return err
	}

	c, err := census.Read(ctx, m.session)
	if err != nil {
		return err
	}

	if !slices.ContainsFunc(c.Roster.With(cluster.Director), func(d cluster.Machine) bool {
		_, present := c.Seen.Present[d.ID]
		return present && d.ID != c.Self
	}) {
		return errors.New("no other director is present: start one first")
	}

	for end := time.Now().Add(changeTimeout); m.session.Self().Voter; {
		if time.Now().After(end) {
			return errors.New("no other machine has taken over this one's vote: see drover cluster status")
		}

		m.seat.handOver(ctx) // removing the leader would cost an election
		if err := sleep.For(ctx, quickly); err != nil {
			return err
		}
	}

	return nil
}

func (m *member) handOverParts(ctx context.Context) error {
	for _, name := range leavers {
		if l, ok := m.host.Part(name).(Leaver); ok && m.host.Settings(name) != nil {
			if err := l.Leave(ctx); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}

	return nil
}

func (m *member) signOff(ctx context.Context) error {
	return callDirector(ctx, m.session, "/v1/leave", control.None{}, &control.None{})
}

// retryTimeout outlasts an election, and etcd's pause between two changes of members.
const retryTimeout = 20 * time.Second

// retry repeats f until it succeeds, or returns its last error after retryTimeout.
func retry(ctx context.Context, f func() error) error {
	for end := time.Now().Add(retryTimeout); ; {
		if err := f(); err == nil || time.Now().After(end) || sleep.For(ctx, quickly) != nil {
			return err
		}
	}
}
