package bfd

import (
	"fmt"
	"slices"
	"time"
)

func (r *Runner) send(x *session, p *Packet) {
	if x.out == nil {
		return
	}

	if _, err := x.out.Write(p.Marshal()); err != nil {
		r.warn(x, "can't send: "+err.Error())
		return
	}

	x.stats.Sent++
}

func (r *Runner) receive(a arrival) {
	if r.listeners[a.at] != a.listener {
		return // from a listener that has since been closed
	}

	p, err := Parse(a.d.Payload)
	x := r.sessionOf(a, p)
	if x == nil {
		return // no such session; the neighbour may not know yet that we have restarted
	}

	x.stats.Received++
	if err == nil && a.d.TTL >= 0 && a.d.TTL < x.MinTTL {
		err = fmt.Errorf("TTL %d, expected %d at least: it came over too many hops, or is forged", a.d.TTL, x.MinTTL)
	}
	if err != nil {
		x.stats.Refused++
		r.warn(x, fmt.Sprintf("packet from %s refused: %v", a.d.Source, err))
		return
	}

	x.machine.Receive(a.d.At, p)
	r.runActions(x)
}

// sessionOf returns the session that a packet belongs to, or nil. It matches by our discriminator, or by address if the
// packet lacks that or could not be parsed (RFC 5880, Section 6.3).
func (r *Runner) sessionOf(a arrival, p *Packet) *session {
	d := a.d
	at := slices.IndexFunc(r.sessions, func(x *session) bool {
		if x.out == nil || x.listenAddress() != a.at {
			return false
		}
		if p != nil && p.YourDiscr != 0 {
			return x.machine.discriminator == p.YourDiscr
		}

		fromNeighbour := x.Neighbour.WithZone("") == d.Source.WithZone("")
		toOurAddress := !x.Source.IsValid() || !d.Destination.IsValid() || x.Source == d.Destination
		return fromNeighbour && toOurAddress
	})
	if at < 0 {
		return nil
	}

	return r.sessions[at]
}

// warnInterval is the minimum time between two identical warnings for a session.
const warnInterval = 30 * time.Second

func (r *Runner) warn(x *session, text string) {
	if time.Since(x.lastWarned[text]) < warnInterval || len(x.lastWarned) > 100 {
		return
	}
	x.lastWarned[text] = time.Now()
	r.options.Log(x.Name, text)
}
