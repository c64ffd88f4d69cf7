package vrrp

import (
	"context"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/sys/loop"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Conn sends and receives adverts on one interface. Socket, AHSocket and VMACSocket implement it.
type Conn interface {
	Join(group netip.Addr) error
	Send(payload []byte, source, to netip.Addr) error
	Receive() (*Datagram, error)
	Close() error
}

// A Change reports a state transition, an alarm or a notice of a virtual router. If Group is set, it is about the sync
// group called Name.
type Change struct {
	At       time.Time
	Name     string
	Group    bool
	From, To State
	Priority int
	Why      string
	Deleted  bool          // a reload has removed the router, or has replaced it with another of the same name
	Vacancy  time.Duration // if a MASTER has resigned: the longest time until a backup takes over
	Alarm    *Alarm        // if set, this is an alarm and not a transition
	Notice   Notice        // if set, this is a notice and not a transition
}

// A Notice is an event of a virtual router that is not a state transition. The values are keepalived's.
type Notice string

// The values of Notice.
const (
	NewPriority   Notice = "PRIORITY"     // trackers have changed the priority; Why has the old and new value
	Unchanged     Notice = "UNCHANGED"    // Restate reports a state; keepalived has no word for this notice
	LowerPriority Notice = "RX_LOWER_PRI" // a MASTER has received a lower-priority advert
)

// Options holds a Runner's dependencies and callbacks. None of the functions may block.
type Options struct {
	Open func(SocketKey) (Conn, error)
	// SetOwned receives, by virtual router name, whether this host should hold its VIPs. Routers
	// that change together come in one call. Reannounce asks for a router's VIPs to be announced
	// again.
	SetOwned   func(own map[string]bool)
	Reannounce func(name string)
	// AnnounceSource asks for a gratuitous ARP or neighbour advertisement for the source of a
	// router's adverts. It may be nil.
	AnnounceSource func(device string, source netip.Addr)
	// Behind reports whether a router that has been BACKUP for the given time should put off
	// preempting a lower-priority master. If Behind is nil, it never does.
	Behind func(time.Duration) bool
	// RenewLease is called each time that a MASTER sends an advert, or tries to. lasts is how long the backups will now
	// wait before they take over. It may be nil.
	RenewLease func(name string, lasts time.Duration)
	OnChange   func(Change)
	// OnInvalid is called for each faulty advert. It may be nil.
	OnInvalid func(name string, kind Fault, sender netip.Addr)
	// Log receives the warnings that are not a Change. The name may be empty.
	Log func(name, text string)
}

// A Runner runs virtual routers: it sends and receives their adverts, and drives their timers. The
// goroutine of Run owns all state and does no other work, so that a reload or a slow disk can't
// delay an advert.
type Runner struct {
	options Options
	loop    *loop.Loop[arrival]

	// Only Run's goroutine may use the remaining fields.
	routers       []*router
	groups        []*syncGroup // sorted by name
	sockets       map[SocketKey]*socket
	links         map[string]Link
	startAt       time.Time       // no virtual router starts before this time
	alarmsDue     time.Time       // when to check the alarms next
	loggedUnknown map[string]bool // messages about foreign virtual routers that were already logged
	owned         map[string]bool // changes not yet passed to SetOwned
}

// A SocketKey identifies a socket, which virtual routers with the same key share.
type SocketKey struct {
	Device string // empty: all interfaces
	Index  int    // of Device; an interface that is created again needs new sockets
	IPv6   bool
	AH     bool // it carries whole IPv4 datagrams with Authentication Headers
	MAC    MAC  // source MAC; zero means the interface's own
	TTL    int  // of unicast adverts; 0 means 255
}

// A socket is an open Conn. Its pointer distinguishes it from an earlier socket with the same key.
type socket struct{ conn Conn }

// An arrival is a datagram, with the socket that has received it.
type arrival struct {
	key      SocketKey
	socket   *socket
	datagram *Datagram
}

// A syncGroup is a Group with its name, and with the state that was last reported for it.
type syncGroup struct {
	*Group
	name  string
	state State
}

// NewRunner returns a Runner without virtual routers. Add them with Set.
func NewRunner(o Options) *Runner {
	return &Runner{
		options:       o,
		loop:          loop.New[arrival](stallThreshold),
		sockets:       map[SocketKey]*socket{},
		links:         map[string]Link{},
		loggedUnknown: map[string]bool{},
		owned:         map[string]bool{},
	}
}

// Run runs the virtual routers until ctx ends. Each MASTER then resigns.
func (r *Runner) Run(ctx context.Context) {
	r.alarmsDue = time.Now().Add(alarmInterval)
	r.loop.Run(ctx, loop.Handlers[arrival]{Due: r.nextDue, Receive: r.receive, Tick: r.tick})

	// The sockets must stay open until each MASTER has sent its last advert.
	r.stop(r.routers)
	for _, g := range r.groups {
		r.moveGroup(g, Init)
	}

	r.routers = nil
	r.closeUnused()
}

const stallThreshold = 20 * time.Millisecond // see loop.New

// alarmInterval is how often we check the alarms that depend on silence: no router is MASTER, or a
// second MASTER has gone.
const alarmInterval = time.Second

// checkAlarms reports each alarm of a virtual router that has begun or ended.
func (r *Runner) checkAlarms(vr *router) {
	now := time.Now()
	linkDown := vr.linkFault != "" || vr.tracked.Deaf

	for _, a := range vr.detector.evaluate(now, vr.machine, vr.since, linkDown) {
		r.options.OnChange(Change{
			At:       now,
			Name:     vr.Name,
			From:     vr.machine.State(),
			To:       vr.machine.State(),
			Priority: vr.machine.Priority(),
			Why:      a.Advice,
			Alarm:    &a,
		})
	}
}

// nextDue returns when the earliest timer expires.
func (r *Runner) nextDue() time.Time {
	next := r.alarmsDue
	for _, vr := range r.routers {
		if vr.machine.canStart() {
			next = loop.Earlier(next, r.startAt)
		}
		next = loop.Earlier(next, vr.machine.Due())
	}

	return next
}

func (r *Runner) tick(now time.Time) {
	r.startPending(now)
	for _, vr := range r.routers {
		vr.machine.Tick(now)
	}

	r.runActions()

	if !now.Before(r.alarmsDue) {
		r.alarmsDue = sleep.Next(now, sleep.SlowUnless(len(r.routers) > 0, alarmInterval))
		for _, vr := range r.routers {
			r.checkAlarms(vr)
		}
	}
}

// Wait returns when the Runner has finished what it is doing, callbacks included.
func (r *Runner) Wait() { r.loop.Do(func() {}) }
