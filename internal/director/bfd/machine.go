package bfd

import "time"

// Settings configures a Machine.
type Settings struct {
	MinTx      time.Duration // interval between our packets while the session is up
	IdleTx     time.Duration // the same while it is not up; at least a second (RFC 5880, Section 6.8.3)
	MinRx      time.Duration // shortest interval at which the neighbour may send
	Multiplier int           // the neighbour declares us down after this many missed packets
	Passive    bool          // send nothing until the neighbour has
}

// An Action asks a Machine's caller to send a packet or to report a state change. A change from
// Down to Down means that the neighbour did not answer when the session started.
type Action struct {
	Packet   *Packet // nil for a state change
	From, To State
}

// A Machine is the state machine of a BFD session (RFC 5880, Section 6.2). It has no clock and does no I/O: the caller
// passes in the time, and carries out TakeActions after each call.
//
//	state  on                                 next state
//	Down   receiving Down                     Init
//	Down   receiving Init                     Up
//	Init   receiving Init or Up               Up
//	Init   receiving AdminDown, or timeout    Down
//	Up     receiving Down or AdminDown,       Down
//	       or timeout
type Machine struct {
	settings      Settings
	discriminator uint32         // ours
	jitter        func() float64 // returns a random number in [0, 1)
	state         State
	diagnostic    Diagnostic // why the session last went down, while it is not up
	remote        Packet     // the neighbour's last packet; MyDiscr is 0 if none came in time
	reached       bool
	reported      bool // the session's first state has been reported

	polling bool          // we are waiting for the answer to a poll
	tx, rx  time.Duration // the MinTx and MinRx in use, which may lag behind settings during a poll

	sent    time.Time // when the last periodic packet was sent
	factor  float64   // fraction of the interval to wait before the next one
	expires time.Time // when the detection time runs out; zero if it is not running
	actions []Action
}

// NewMachine returns a session in state Down. The discriminator must be nonzero and unique on this host.
func NewMachine(s Settings, discriminator uint32, jitter func() float64) *Machine {
	m := &Machine{settings: s, discriminator: discriminator, jitter: jitter, state: Down, tx: s.IdleTx, rx: s.MinRx}
	m.resetRemote()
	return m
}

// resetRemote returns our knowledge of the neighbour to its initial values (RFC 5880, Section 6.8.1).
func (m *Machine) resetRemote() {
	m.remote = Packet{State: Down, MinRx: time.Microsecond}
	m.expires = time.Time{}
}

// State returns the session's state and, unless it is Up, why it last went down.
func (m *Machine) State() (State, Diagnostic) { return m.state, m.diagnostic }

// Reached reports whether trackers and checks should treat the neighbour as reachable. That is the
// case while the session is up, and also after the neighbour has announced AdminDown, which is not
// a path failure (RFC 5882, Section 3.2).
func (m *Machine) Reached() bool { return m.reached }

// Remote returns the last packet received from the neighbour. Its My Discriminator field (MyDiscr)
// is 0 if no packet has arrived within the detection time.
func (m *Machine) Remote() Packet { return m.remote }

// TakeActions returns the pending actions in order, and clears them.
func (m *Machine) TakeActions() []Action {
	actions := m.actions
	m.actions = nil
	return actions
}

// Start sends the first packet. If the neighbour doesn't answer within Multiplier times IdleTx (the send interval of a
// session that is not up), it is reported as down. Until then, nothing is reported.
func (m *Machine) Start(now time.Time) {
	m.sent = now
	m.factor = 1
	m.send(now)
	m.expires = now.Add(time.Duration(m.settings.Multiplier) * m.settings.IdleTx)
}

// Receive handles a packet from the neighbour (RFC 5880, Section 6.8.6).
func (m *Machine) Receive(now time.Time, p *Packet) {
	m.remote = *p
	if p.Final && m.polling {
		m.polling = false
		m.commitIntervals()
	}

	before := m.state

	switch {
	case p.State == AdminDown && m.state != Down, p.State == Down && m.state == Up:
		m.become(Down, NeighbourDown)
	case p.State == Down && m.state == Down:
		m.become(Init, NoDiagnostic)
	case p.State == Init && m.state != Up, p.State == Up && m.state == Init:
		m.become(Up, NoDiagnostic)
	case p.State == AdminDown && !m.reported:
		m.become(Down, NeighbourDown)
	}

	m.expires = now.Add(m.DetectionTime())
	if p.Poll {
		m.actions = append(m.actions, Action{Packet: m.packet(true)})
	} else if before != m.state {
		m.send(now)
	}
}

func (m *Machine) become(s State, why Diagnostic) {
	m.reported = true
	m.actions = append(m.actions, Action{From: m.state, To: s})

	if s == Up {
		m.reached = true
	} else if m.state == Up && m.remote.State != AdminDown {
		m.reached = false
	}

	m.state = s
	m.diagnostic = why
	m.reconfigure(m.settings)
}

// Tick handles expired timers: it takes the session down after the detection time, and sends periodic packets.
func (m *Machine) Tick(now time.Time) {
	if !m.expires.IsZero() && !now.Before(m.expires) {
		m.resetRemote()
		if m.state != Down || !m.reported {
			m.become(Down, Expired)
			m.send(now)
			return
		}
	}

	if at := m.nextSend(); !at.IsZero() && !now.Before(at) {
		m.send(now)
	}
}

// Due returns when Tick should be called next, or the zero time if no timer is running.
func (m *Machine) Due() time.Time {
	at := m.nextSend()
	if at.IsZero() || !m.expires.IsZero() && m.expires.Before(at) {
		return m.expires
	}
	return at
}

// send queues a packet now and restarts the periodic timer. State changes use it too, so that they
// go out without delay.
func (m *Machine) send(now time.Time) {
	if m.settings.Passive && m.remote.MyDiscr == 0 {
		return
	}
	m.sent = now
	m.factor = m.jitterFactor()
	m.actions = append(m.actions, Action{Packet: m.packet(false)})
}

func (m *Machine) packet(final bool) *Packet {
	return &Packet{
		Diagnostic: m.diagnostic,
		State:      m.state,
		Poll:       m.polling && !final,
		Final:      final,
		Multiplier: uint8(m.settings.Multiplier),
		MyDiscr:    m.discriminator,
		YourDiscr:  m.remote.MyDiscr,
		MinTx:      m.desiredTx(),
		MinRx:      m.settings.MinRx,
	}
}
