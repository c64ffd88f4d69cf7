package bfd

import "time"

// desiredTx returns the Desired Min TX Interval to advertise in the current state.
func (m *Machine) desiredTx() time.Duration {
	if m.state == Up {
		return m.settings.MinTx
	}
	return m.settings.IdleTx
}

// reconfigure applies settings after a reload or a state change. If the session is up and its
// intervals change, it starts a poll sequence. Until that ends, we neither send more slowly nor
// expect packets sooner, so that neither side times out (RFC 5880, Section 6.8.3).
func (m *Machine) reconfigure(s Settings) {
	m.settings = s
	if m.state != Up {
		m.polling = false
		m.commitIntervals()
		return
	}

	if m.tx != s.MinTx || m.rx != s.MinRx {
		m.polling = true
	}

	m.tx = min(m.tx, s.MinTx)
	m.rx = max(m.rx, s.MinRx)
}

// commitIntervals makes the session's timers use the send and receive intervals that we advertise.
// During a poll sequence, they may still use the earlier ones.
func (m *Machine) commitIntervals() {
	m.tx = m.desiredTx()
	m.rx = m.settings.MinRx
}

// Interval returns the time between our packets, before jitter (RFC 5880, Section 6.8.7).
func (m *Machine) Interval() time.Duration { return max(m.tx, m.remote.MinRx) }

// DetectionTime returns how long the neighbour may be silent before the session goes down, or 0 if we are not receiving
// from it (RFC 5880, Section 6.8.4).
func (m *Machine) DetectionTime() time.Duration {
	return time.Duration(m.remote.Multiplier) * max(m.rx, m.remote.MinTx)
}

// nextSend returns when the next periodic packet is due, or the zero time if none should be sent.
func (m *Machine) nextSend() time.Time {
	switch {
	case m.settings.Passive && m.remote.MyDiscr == 0, m.remote.MinRx == 0:
		return time.Time{}
	case m.remote.Demand && m.state == Up && m.remote.State == Up && !m.polling:
		return time.Time{}
	}

	return m.sent.Add(time.Duration(m.factor * float64(m.Interval())))
}

// jitterFactor returns a random fraction of the interval to wait: 75% to 100%, or at most 90% if a
// single lost packet would end the session.
func (m *Machine) jitterFactor() float64 {
	most := 1.0
	if m.settings.Multiplier == 1 {
		most = 0.9
	}
	return most - (most-0.75)*m.jitter()
}
