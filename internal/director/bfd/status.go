package bfd

import "time"

// Status is a snapshot of a session.
type Status struct {
	Session
	State   State
	Reached bool // see Machine.Reached
	Since   time.Time
	Fault   string // why its sockets could not be opened, or empty
	// Interval is the time between our packets. Detection is how long the neighbour may be silent, or 0 if we are not
	// receiving from it.
	Interval, Detection time.Duration
	Remote              Packet // the neighbour's last packet; MyDiscr is 0 if none came in time
	LastDown            time.Time
	Why                 Diagnostic // why it left Up at LastDown; zero if it never did
	Stats               Stats
}

// Status returns a snapshot of each session, in the order given to Set.
func (r *Runner) Status() []Status {
	var all []Status
	r.loop.Do(func() {
		for _, x := range r.sessions {
			state, _ := x.machine.State()
			all = append(all, Status{
				Session:   x.Session,
				State:     state,
				Reached:   x.machine.Reached(),
				Since:     x.since,
				Fault:     x.fault,
				Interval:  x.machine.Interval(),
				Detection: x.machine.DetectionTime(),
				Remote:    x.machine.Remote(),
				LastDown:  x.lastDown,
				Why:       x.why,
				Stats:     x.stats,
			})
		}
	})

	return all
}
