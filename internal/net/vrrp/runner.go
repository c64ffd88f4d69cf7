package vrrp

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/loop"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// An Instance is the configuration of one virtual router.
type Instance struct {
	Name      string
	Interface string // may be empty with Peers and Source: adverts then follow the routing table
	IPv6      bool   // the address family of its adverts and of all VIPs in them
	Settings
	Expected
	MAC       MAC        // source MAC of adverts; zero means the interface's own
	Group     netip.Addr // multicast destination of adverts, unless Peers is set
	NoPseudo  bool       // omit the pseudo header from the checksum (v3_checksum_as_v2)
	SyncGroup string     // empty if it has none
	Untracked bool       // it may be MASTER while its interface is down (dont_track_primary)
	// TTL applies to unicast adverts; 0 means 255. TrackSource puts the router into FAULT while the
	// interface lacks Source.
	TTL         int
	TrackSource bool
	// IgnoreAdverts makes the address owner ignore all adverts (owner_ignore_adverts).
	IgnoreAdverts bool
}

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
	Unchanged     Notice = "UNCHANGED"    // Restate reports the state of a router or a sync group; keepalived has no word for it
	LowerPriority Notice = "RX_LOWER_PRI" // a MASTER has received a lower-priority advert
)

// Status is a snapshot of a virtual router.
type Status struct {
	Instance
	State      State
	Since      time.Time
	Priority   int      // effective priority, including tracker weights
	Faults     []string // why it is in FAULT
	Alarms     []Alarm
	Handover   Handover // zero unless a handover is in effect
	LastAdvert LastAdvert
	Reason     Reason // why it last became MASTER
	Stats      Stats
}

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
	OnInvalid  func(name string, kind Fault, sender netip.Addr) // is called for each faulty advert; it may be nil
	Log        func(name, text string)                          // for warnings that are not a Change; name may be empty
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

type socket struct{ conn Conn }

type arrival struct {
	key    SocketKey
	socket *socket
	d      *Datagram
}

type router struct {
	Instance
	machine    *Machine
	index      int      // of its interface
	linkFault  string   // why its own interface is not usable
	faults     []string // the reasons for all its faults, sorted
	deleted    bool     // by a reload
	resigned   bool     // its last advert had priority 0
	tracked    Tracked
	stats      Stats
	since      time.Time
	lastWarned map[Fault]time.Time
	detector   detector
	ahSequence
	lastLowerNotice time.Time
}

// sendSocket returns the key of the socket on which the router sends its adverts.
func (x *router) sendSocket() SocketKey {
	return SocketKey{x.Interface, x.index, x.IPv6, x.Auth == AuthAH, x.MAC, x.TTL}
}

// socketKeys returns the keys of all sockets that the router needs, with the sending one last. With
// auth_type AH it also listens for plain adverts, to detect peers that don't use AH.
func (x *router) socketKeys() []SocketKey {
	all := []SocketKey{{Device: x.Interface, Index: x.index, IPv6: x.IPv6}}
	if x.Auth == AuthAH {
		all = append(all, SocketKey{Device: x.Interface, Index: x.index, AH: true})
	}
	if x.MAC != (MAC{}) || x.TTL != 0 {
		all = append(all, x.sendSocket())
	}

	return all
}

func newRouter(i *Instance) *router {
	return &router{
		Instance:   *i,
		machine:    NewMachine(i.Settings),
		lastWarned: map[Fault]time.Time{},
		since:      time.Now(),
		detector:   detector{senders: map[netip.Addr]*sender{}, raised: map[Problem]Alarm{}},
	}
}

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
	r.stop(r.routers)
	r.updateGroups()
	r.routers = nil
	r.closeUnused()
}

const stallThreshold = 20 * time.Millisecond // see loop.New

// alarmInterval is how often we check the alarms that depend on silence: no router is MASTER, or a
// second MASTER has gone.
const alarmInterval = time.Second

// checkAlarms reports each alarm of a virtual router that has begun or ended.
func (r *Runner) checkAlarms(x *router) {
	now := time.Now()
	for _, a := range x.detector.evaluate(now, x.machine, x.since, x.linkFault != "" || x.tracked.Deaf) {
		r.options.OnChange(Change{
			At:       now,
			Name:     x.Name,
			From:     x.machine.State(),
			To:       x.machine.State(),
			Priority: x.machine.Priority(),
			Why:      a.Advice,
			Alarm:    &a,
		})
	}
}

func (r *Runner) nextDue() time.Time {
	next := r.alarmsDue
	for _, x := range r.routers {
		if x.machine.canStart() {
			next = loop.Earlier(next, r.startAt)
		}
		next = loop.Earlier(next, x.machine.Due())
	}

	return next
}

func (r *Runner) tick(now time.Time) {
	r.startPending(now)
	for _, x := range r.routers {
		x.machine.Tick(now)
	}

	r.runActions()

	if !now.Before(r.alarmsDue) {
		r.alarmsDue = now.Add(alarmInterval)
		for _, x := range r.routers {
			r.checkAlarms(x)
		}
	}
}

// runActions does what the virtual routers' state machines have asked for, such as sending an advert or reporting a new
// state.
func (r *Runner) runActions() {
	for _, x := range r.routers {
		for _, action := range x.machine.TakeActions() {
			switch action.Kind {
			case Send:
				x.resigned = action.Priority == 0
				r.send(x, action.Priority)
			case Announce:
				r.options.Reannounce(x.Name)
				r.noticeLowerPriority(x)
			case Renew:
				if r.options.RenewLease != nil {
					r.options.RenewLease(x.Name, x.machine.downInterval())
				}
			case Become:
				r.become(x, action)
			}
		}
	}

	r.flushOwned()
	r.updateGroups()
}

func (r *Runner) flushOwned() {
	if len(r.owned) > 0 {
		r.options.SetOwned(r.owned)
		r.owned = map[string]bool{}
	}
}

// lowerNoticeInterval limits how often a MASTER reports a lower-priority advert, because each
// report runs notify scripts.
const lowerNoticeInterval = time.Second

func (r *Runner) noticeLowerPriority(x *router) {
	if time.Since(x.lastLowerNotice) >= lowerNoticeInterval {
		x.lastLowerNotice = time.Now()
		r.options.OnChange(Change{
			At:       x.lastLowerNotice,
			Name:     x.Name,
			From:     Master,
			To:       Master,
			Priority: x.machine.Priority(),
			Notice:   LowerPriority,
		})
	}
}

func (r *Runner) become(x *router, action Action) {
	x.since = time.Now()

	var vacancy time.Duration
	if action.To == Master {
		x.stats.BecameMaster++
	} else if action.From == Master {
		x.stats.ReleasedMaster++
		if x.resigned {
			vacancy = x.skewUnit(x.Settings.Interval)
		}
	}

	r.owned[x.Name] = action.To == Master

	// During the fault, a unicast MASTER may have lost our MAC address. It asks only once a second,
	// and until it has an answer we get no adverts, and could take over.
	if action.From == Failed &&
		action.To == Backup &&
		len(x.Peers) > 0 &&
		x.Interface != "" &&
		r.options.AnnounceSource != nil {
		r.options.AnnounceSource(x.Interface, r.source(x))
	}

	r.options.OnChange(Change{
		At:       x.since,
		Name:     x.Name,
		From:     action.From,
		To:       action.To,
		Priority: x.machine.Priority(),
		Why:      action.Why,
		Deleted:  x.deleted,
		Vacancy:  vacancy,
	})
}

func (r *Runner) updateGroups() {
	for _, g := range r.groups {
		if state := g.State(); state != g.state {
			r.options.OnChange(Change{At: time.Now(), Name: g.name, Group: true, From: g.state, To: state})
			g.state = state
		}
	}
}

// Wait returns when the Runner has finished what it is doing, callbacks included.
func (r *Runner) Wait() { r.loop.Do(func() {}) }

// Status returns a snapshot of each virtual router, in the order given to Set.
func (r *Runner) Status() []Status { return r.status(false) }

// StatusAndClear is Status, and resets the counters in the same step.
func (r *Runner) StatusAndClear() []Status { return r.status(true) }

func (r *Runner) status(clearStats bool) []Status {
	var all []Status
	r.loop.Do(func() {
		for _, x := range r.routers {
			s := Status{
				Instance:   x.Instance,
				State:      x.machine.State(),
				Since:      x.since,
				Priority:   x.machine.Priority(),
				Faults:     slices.Clone(x.faults),
				Alarms:     x.detector.list(),
				LastAdvert: x.machine.LastAdvert(),
				Reason:     x.machine.reason,
				Stats:      x.stats,
			}
			s.Stats.Faults = maps.Clone(x.stats.Faults)
			s.Source = r.source(x)
			s.Interface = charset.Readable(x.Interface)
			if x.machine.handover.inEffect(time.Now()) {
				s.Handover = x.machine.handover
			}
			all = append(all, s)

			if clearStats {
				x.stats = Stats{}
			}
		}
	})

	return all
}
