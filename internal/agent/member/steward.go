package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/daemon"
)

// stepGrace is how long a change of voters may fail before that is reported. etcd refuses one for 5 seconds after the
// last, and a promotion until the learner has caught up.
const stepGrace = 30 * time.Second

// steward takes the steps to the right voters. Of the directors that are present, only the roster's first does.
func (m *member) steward(ctx context.Context) error {
	for m.session.Self().Has(cluster.Director) {
		c, err := m.census.Read(ctx)
		if _, due := ownStep(&c); err == nil && due {
			c, err = census.Read(ctx, m.session)
		}
		if err != nil {
			return err
		}

		step, due := ownStep(&c)
		if !due {
			break
		}

		if err := m.take(ctx, step); err != nil {
			if m.stuck.IsZero() {
				m.stuck = time.Now()
			}
			if time.Since(m.stuck) < stepGrace {
				return nil
			}

			return fmt.Errorf("%s: %w", step.Machine.Name, err)
		}

		m.stuck = time.Time{}
	}

	m.stuck = time.Time{}
	return nil
}

// ownStep returns the next step, and reports whether this machine must take it now.
func ownStep(c *census.Census) (step census.Step, due bool) {
	first := slices.IndexFunc(c.Roster.Machines, func(d cluster.Machine) bool {
		_, present := c.Seen.Present[d.ID]
		return present && d.Has(cluster.Director)
	})
	if first < 0 || c.Roster.Machines[first].ID != c.Self {
		return step, false
	}

	step = c.Next()
	return step, step.Action != census.Nothing && step.Action != census.Wait
}

func (m *member) take(ctx context.Context, step census.Step) (err error) {
	name := step.Machine.Name
	switch step.Action {
	case census.Appoint, census.Dismiss:
		if step.Action == census.Appoint {
			m.backUpBeforeChange(ctx)
		}

		_, err = m.session.ChangeRoster(ctx, func(r *cluster.Roster) error {
			isStepMachine := func(o cluster.Machine) bool { return o.ID == step.Machine.ID }
			if i := slices.IndexFunc(r.Machines, isStepMachine); i >= 0 {
				r.Machines[i].Voter = step.Action == census.Appoint
			}
			return nil
		})

	case census.AddLearner:
		_, err = m.session.Etcd().AddLearner(ctx, step.Machine.EtcdAddress())

	case census.Promote:
		err = m.session.Etcd().Promote(ctx, step.Member)
		if err == nil {
			m.host.Emit(daemon.Event{State: "VOTER", Subject: name, Message: name + " is a voter"})
		}

	case census.Unseat:
		if m.stuck.IsZero() {
			m.backUpBeforeChange(ctx)
		}
		if step.Machine.ID == m.session.Self().ID {
			m.seat.handOver(ctx)
		}

		err = m.session.Etcd().Remove(ctx, step.Member)
		if err == nil && name != "" {
			m.host.Emit(daemon.Event{State: "UNSEATED", Subject: name, Message: name + " has stopped voting"})
		} else if err == nil {
			m.host.Emit(daemon.Event{
				State:   "UNSEATED",
				Level:   slog.LevelWarn,
				Message: "removed a member of etcd that the roster does not name",
			})
		}
	}

	return err
}

// backUpBeforeChange makes a backup. A full disk must not keep the cluster from replacing a voter,
// so it only logs errors.
func (m *member) backUpBeforeChange(ctx context.Context) {
	if _, err := BackUp(ctx, m.session, BeforeChange); err != nil && ctx.Err() == nil {
		m.host.Log.Warn("can't back up before a change of voters", "error", err)
	}
}

// share writes this director's settings for the whole cluster into the roster, once after each start and reload. So two
// directors whose files differ don't undo each other's changes for ever.
func (m *member) share(ctx context.Context) error {
	settings := m.settings.Load()
	r := m.session.Roster()
	switch {
	case settings == m.shared || !m.session.Self().Has(cluster.Director):
		return nil

	case len(settings.Endpoints) > 0 && len(r.Endpoints) == 0:
		return errors.New("endpoints: this cluster began with voters of its own, and can't move to another etcd")

	case (settings.Voters != 0 && settings.Voters != r.Voters) || (len(settings.Endpoints) > 0 && !slices.Equal(settings.Endpoints, r.Endpoints)):
		_, err := m.session.ChangeRoster(ctx, func(r *cluster.Roster) error {
			if len(settings.Endpoints) > 0 {
				r.Endpoints = settings.Endpoints
			} else {
				r.Voters = settings.Voters
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	m.shared = settings
	return nil
}
