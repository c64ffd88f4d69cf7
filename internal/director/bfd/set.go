package bfd

import (
	"net/netip"
	"slices"
	"time"
)

// Set replaces the sessions. A session keeps its state if its name, addresses, port and TTL are
// unchanged; new intervals are negotiated while it stays up.
func (r *Runner) Set(sessions []Session) {
	r.loop.Do(func() {
		old := r.sessions
		r.sessions = nil
		var begin []*session
		for _, s := range sessions {
			at := slices.IndexFunc(old, func(x *session) bool { return x.isSame(&s) })
			if at < 0 {
				x := &session{
					Session:    s,
					machine:    NewMachine(s.Settings, newDiscriminator(slices.Concat(r.sessions, old)), jitter),
					since:      time.Now(),
					lastWarned: map[string]time.Time{},
				}

				r.sessions = append(r.sessions, x)
				begin = append(begin, x)
				continue
			}

			x := old[at]
			old = slices.Delete(old, at, at+1)
			x.Session = s
			x.machine.reconfigure(s.Settings)
			r.sessions = append(r.sessions, x)
		}

		r.closeAll(old)

		for _, x := range old {
			state, _ := x.machine.State()
			r.options.OnChange(Change{
				At:   time.Now(),
				Name: x.Name,
				From: state,
				To:   AdminDown,
				Why:  AdministrativelyDown,
			})
		}

		r.open()
		for _, x := range begin { // even without a socket, so that followers learn that the neighbour is not reached
			x.machine.Start(time.Now())
			r.runActions(x)
		}
	})
}

func (x *session) isSame(s *Session) bool {
	return x.Name == s.Name &&
		x.Neighbour == s.Neighbour &&
		x.Source == s.Source &&
		x.TTL == s.TTL &&
		x.Multihop == s.Multihop
}

// open opens the sockets that the sessions need, and schedules a retry for any that fail.
func (r *Runner) open() {
	r.retry = time.Time{}
	faults := r.listen()
	for _, x := range r.sessions {
		if x.out != nil {
			continue
		}

		err := faults[x.listenAddress()]
		if err == nil {
			x.out, err = r.options.Dial(&x.Session)
		}
		if err != nil {
			x.fault = err.Error()
			r.warn(x, "can't start: "+x.fault)
			r.retry = time.Now().Add(retryInterval)
			continue
		}

		x.fault = ""
	}
}

// listen opens the listeners that the sessions need, and closes the others. It returns the error of each that failed.
func (r *Runner) listen() map[netip.AddrPort]error {
	needed := map[netip.AddrPort]bool{}
	faults := map[netip.AddrPort]error{}

	for _, x := range r.sessions {
		needed[x.listenAddress()] = true
	}

	for at, on := range r.listeners {
		if !needed[at] {
			on.Close()
			delete(r.listeners, at)
		}
	}

	for at := range needed {
		if r.listeners[at] != nil {
			continue
		}

		l, err := r.options.Listen(at)
		if err != nil {
			faults[at] = err
			continue
		}

		on := &listener{l}
		r.listeners[at] = on

		go r.loop.Read(func() (arrival, error) {
			d, err := on.Receive()
			return arrival{on, at, d}, err
		})
	}

	return faults
}

func (r *Runner) closeAll(sessions []*session) {
	for _, x := range sessions {
		if x.out != nil {
			x.out.Close()
		}
	}
}
