package bfd

import (
	"io"
	"log/slog"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// emit publishes a change as an event with keepalived's wording. Like keepalived, it doesn't report a fall from Init to
// Down.
func (p *Part) emit(c *Change) {
	e := status.Event{
		Kind:     status.KindBFD,
		State:    "UP",
		Instance: c.Name,
		Message:  "(" + c.Name + ") Entering Up state",
	}

	if c.To != Up {
		if c.From == Init {
			return
		}

		e.State = "DOWN"
		e.Message = "(" + c.Name + ") Entering Down state"
		e.Reason = c.Why.String()
		e.Level = slog.LevelWarn
	}

	p.host.Emit(e)
}

// Status returns the BFD section of the status snapshot.
func (p *Part) Status() any {
	var all []status.NeighbourStatus
	for _, s := range p.runner.Status() {
		all = append(all, neighbourStatus(&s))
	}
	return status.Section(func(s *status.Snapshot) { s.BFD = all })
}

func neighbourStatus(s *Status) status.NeighbourStatus {
	n := status.NeighbourStatus{
		Name:      s.Name,
		Neighbour: s.Neighbour,
		Source:    s.Source,
		State:     s.State.String(),
		Reached:   s.Reached,
		Since:     s.Since,
		Fault:     s.Fault,
		Interval:  s.Interval.Seconds(),
		Detection: s.Detection.Seconds(),
		LastDown:  s.LastDown,
		Counters: map[string]uint64{
			"sent":     s.Stats.Sent,
			"received": s.Stats.Received,
			"refused":  s.Stats.Refused,
			"falls":    s.Stats.Downs,
		},
	}

	if s.Remote.MyDiscr != 0 {
		n.Remote = s.Remote.State.String()
	}
	if !s.LastDown.IsZero() {
		n.DownReason = s.Why.String()
	}

	return n
}

// WriteData writes the bfd_instance blocks of c and their sessions, as keepalived dumps them.
func (p *Part) WriteData(w io.Writer, c *config.Config) error {
	sessions := map[string]dump.Session{}
	for _, s := range p.runner.Status() {
		remote := Down // until a packet arrives
		if s.Remote.MyDiscr != 0 {
			remote = s.Remote.State
		}
		sessions[s.Name] = dump.Session{Local: s.State.String(), Remote: remote.String()}
	}

	if err := dump.Global(w, c); err != nil {
		return err
	}

	return dump.Neighbours(w, c, sessions)
}
