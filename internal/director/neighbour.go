package director

import (
	"context"
	"log/slog"

	"github.com/drover-lvs/drover/internal/bfd"
	"github.com/drover-lvs/drover/internal/checker"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/status"
)

// Neighbours keeps the BFD sessions of a configuration: bfd.Runner does.
type Neighbours interface {
	Run(context.Context)
	Set([]bfd.Session)
	Status() []bfd.Status
}

// startNeighbours has the sessions begin. stop ends them.
func (d *Director) startNeighbours(ctx context.Context) (stop func()) {
	n := d.options.Neighbours
	if n == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.Run(ctx)
	}()
	n.Set(sessionsOf(d.config))
	return func() {
		cancel()
		<-ended
	}
}

func sessionsOf(c *config.Config) []bfd.Session {
	var sessions []bfd.Session
	for i := range c.BFD {
		x := &c.BFD[i]
		sessions = append(sessions, bfd.Session{
			Name: x.Name, Neighbour: x.Neighbour, Source: x.Source, TTL: x.TTL, LeastTTL: x.TTL - x.MaxHops,
			Settings: bfd.Settings{MinTx: x.MinTx, IdleTx: x.IdleTx, MinRx: x.MinRx, Multiplier: x.Multiplier, Passive: x.Passive},
		})
	}
	return sessions
}

// Neighbour takes a change of a BFD session. It does not wait: a packet may be due. Only a loop that stands still for a thousand
// changes loses one.
func (d *Director) Neighbour(c bfd.Change) {
	select {
	case d.neighbours <- c:
	default:
		d.options.Log.Error("the director was too busy to report a change of a BFD session", "instance", c.Name, "state", c.To)
	}
}

// takeNeighbour has each BFD_CHECK of a session follow it. A session that a reload has ended leaves them as they are: it has not
// failed.
func (d *Director) takeNeighbour(c bfd.Change) {
	if c.To == bfd.Init || c.To == bfd.AdminDown {
		return
	}
	d.tellNeighbour(&c)
	for key, places := range d.byCheck {
		at := places[0]
		check := &d.pools[at.pool].vs.RealServers[at.server].Checks[at.check]
		was := d.known[key]
		if check.BFD == nil || check.BFD.Name != c.Name || was.HasRun && was.Up == c.Reached {
			continue
		}
		next := checker.State{Up: c.Reached, HasRun: true, Since: was.Since, Last: checker.Result{At: c.At, OK: c.Reached}}
		if !c.Reached {
			next.Failures, next.Last.Reason = 1, c.Why.String()
		}
		if next.Up != was.Up {
			next.Since = c.At
		}
		d.take(checker.Report{Key: key, State: next, Changed: next.Up != was.Up})
	}
	d.settle()
}

// tellNeighbour tells a change in keepalived's words, which has none for a session that never came up.
func (d *Director) tellNeighbour(c *bfd.Change) {
	e := status.Event{Kind: status.KindBFD, State: "UP", Instance: c.Name, Message: "(" + c.Name + ") Entering Up state"}
	level := slog.LevelInfo
	if c.To != bfd.Up {
		if c.From == bfd.Init {
			return
		}
		e.State, e.Message, e.Reason, level = "DOWN", "("+c.Name+") Entering Down state", c.Why.String(), slog.LevelWarn
	}
	d.log(level, e)
}

func neighbourStatus(s *bfd.Status) status.NeighbourStatus {
	n := status.NeighbourStatus{
		Name: s.Name, Neighbour: s.Neighbour, Source: s.Source, State: s.State.String(), Reached: s.Reached, Since: s.Since, Fault: s.Fault,
		Interval: s.Interval.Seconds(), Detection: s.Detection.Seconds(), Fell: s.Fell,
		Counters: map[string]uint64{"sent": s.Stats.Sent, "received": s.Stats.Received, "refused": s.Stats.Refused, "falls": s.Stats.Falls},
	}
	if s.Remote.Mine != 0 {
		n.Remote = s.Remote.State.String()
	}
	if !s.Fell.IsZero() {
		n.Why = s.Why.String()
	}
	return n
}
