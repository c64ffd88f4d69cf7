package bfd

import (
	"context"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/loop"
)

// A Session is the configuration of a BFD session with one neighbour.
type Session struct {
	Name      string
	Neighbour netip.Addr
	Source    netip.Addr // of our packets; if invalid, the route decides
	TTL       int        // or hop limit, of our packets
	MinTTL    int        // lowest TTL to accept, which limits the number of hops (RFC 5881, Section 5)
	Multihop  bool       // use MultihopPort
	Settings
}

// port returns the UDP destination port of the session's packets, in both directions.
func (s *Session) port() uint16 {
	if s.Multihop {
		return MultihopPort
	}
	return Port
}

// listenAddress returns where the neighbour's packets arrive: the session's port on any address of its family.
func (s *Session) listenAddress() netip.AddrPort {
	if s.Neighbour.Is6() {
		return netip.AddrPortFrom(netip.IPv6Unspecified(), s.port())
	}
	return netip.AddrPortFrom(netip.IPv4Unspecified(), s.port())
}

// A Listener receives the control packets of all neighbours of one address family, on one port.
type Listener interface {
	Receive() (*Datagram, error)
	Close() error
}

// A Datagram is a received BFD packet, with the relevant fields of its IP header.
type Datagram struct {
	At                  time.Time
	Source, Destination netip.Addr
	TTL                 int // or hop limit; -1 if unknown
	Payload             []byte
}

// A Change is a state transition of a session.
type Change struct {
	At       time.Time
	Name     string
	From, To State
	Reached  bool // see Machine.Reached
	Why      Diagnostic
}

// Options holds a Runner's dependencies and callbacks. None of the functions may block.
type Options struct {
	Listen   func(netip.AddrPort) (Listener, error)
	Dial     func(*Session) (io.WriteCloser, error) // opens the socket that sends to the neighbour
	OnChange func(Change)
	Log      func(name, text string) // for warnings that are not a Change; name may be empty
}

// A Runner runs BFD sessions: it sends and receives their packets, and drives their timers. The
// goroutine of Run owns all state and does no other work, because a delay of a few milliseconds can
// take a session down.
type Runner struct {
	options Options
	loop    *loop.Loop[arrival]

	// Only Run's goroutine may use the remaining fields.
	sessions  []*session
	listeners map[netip.AddrPort]*listener
	retry     time.Time // when to retry sockets that failed to open; zero if all are open
}

type listener struct{ Listener }

type arrival struct {
	listener *listener
	at       netip.AddrPort
	d        *Datagram
}

type session struct {
	Session
	machine    *Machine
	out        io.WriteCloser // nil if it could not be opened; nothing is sent then
	fault      string         // why it could not be opened
	since      time.Time
	lastDown   time.Time // when the session last left Up; why has the reason
	why        Diagnostic
	stats      Stats
	lastWarned map[string]time.Time
}

// Stats holds the counters of a session.
type Stats struct {
	Sent, Received, Refused uint64
	Downs                   uint64 // how often it left Up
}

// NewRunner returns a Runner without sessions. Add them with Set.
func NewRunner(o Options) *Runner {
	return &Runner{options: o, loop: loop.New[arrival](stallThreshold), listeners: map[netip.AddrPort]*listener{}}
}

// Run runs the sessions until ctx ends. Like keepalived, it sends no AdminDown then: neighbours notice after their
// detection time.
func (r *Runner) Run(ctx context.Context) {
	r.loop.Run(ctx, loop.Handlers[arrival]{Due: r.nextDue, Receive: r.receive, Tick: r.tick})
	r.closeAll(r.sessions)
	r.sessions = nil
	r.listen()
}

const (
	retryInterval  = time.Second          // for sockets that failed to open, perhaps for lack of their address
	stallThreshold = 5 * time.Millisecond // see loop.New
)

func (r *Runner) nextDue() time.Time {
	next := r.retry
	for _, x := range r.sessions {
		next = loop.Earlier(next, x.machine.Due())
	}
	return next
}

func (r *Runner) tick(now time.Time) {
	if !r.retry.IsZero() && !now.Before(r.retry) {
		r.open()
	}

	for _, x := range r.sessions {
		x.machine.Tick(now)
		r.runActions(x)
	}
}

// runActions carries out what a session's BFD state machine has queued: it sends the packets, and reports each state
// transition to Options.OnChange.
func (r *Runner) runActions(x *session) {
	for _, action := range x.machine.TakeActions() {
		if action.Packet != nil {
			r.send(x, action.Packet)
			continue
		}

		now := time.Now()
		_, why := x.machine.State()
		if action.From == Up {
			x.lastDown = now
			x.why = why
			x.stats.Downs++
		}

		x.since = now
		r.options.OnChange(Change{
			At:      now,
			Name:    x.Name,
			From:    action.From,
			To:      action.To,
			Reached: x.machine.Reached(),
			Why:     why,
		})
	}
}

// newDiscriminator returns a random nonzero discriminator that none of the sessions uses.
func newDiscriminator(sessions []*session) uint32 {
	for {
		n := rand.Uint32()
		if n != 0 && !slices.ContainsFunc(sessions, func(x *session) bool { return x.machine.discriminator == n }) {
			return n
		}
	}
}
