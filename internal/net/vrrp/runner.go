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
	Unchanged     Notice = "UNCHANGED"    // Restate reports a state; keepalived has no word for this notice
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

// A router is a running virtual router: its configuration, its state machine, and what the Runner has observed.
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
func (vr *router) sendSocket() SocketKey {
	return SocketKey{
		Device: vr.Interface,
		Index:  vr.index,
		IPv6:   vr.IPv6,
		AH:     vr.Auth == AuthAH,
		MAC:    vr.MAC,
		TTL:    vr.TTL,
	}
}

// socketKeys returns the keys of all sockets that the router needs, with the sending socket last. With
// auth_type AH it also listens for plain adverts, to detect peers that don't use AH.
func (vr *router) socketKeys() []SocketKey {
	all := []SocketKey{{Device: vr.Interface, Index: vr.index, IPv6: vr.IPv6}}
	if vr.Auth == AuthAH {
		all = append(all, SocketKey{Device: vr.Interface, Index: vr.index, AH: true})
	}
	if vr.MAC != (MAC{}) || vr.TTL != 0 {
		all = append(all, vr.sendSocket())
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
	r.updateGroups()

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
		r.alarmsDue = now.Add(alarmInterval)
		for _, vr := range r.routers {
			r.checkAlarms(vr)
		}
	}
}

// runActions does what the virtual routers' state machines have asked for, such as sending an advert or reporting a new
// state.
func (r *Runner) runActions() {
	for _, vr := range r.routers {
		for _, action := range vr.machine.TakeActions() {
			switch action.Kind {
			case Send:
				vr.resigned = action.Priority == resignPriority
				r.send(vr, action.Priority)
			case Announce:
				r.options.Reannounce(vr.Name)
				r.noticeLowerPriority(vr)
			case Renew:
				if r.options.RenewLease != nil {
					r.options.RenewLease(vr.Name, vr.machine.downInterval())
				}
			case Become:
				r.become(vr, action)
			}
		}
	}

	r.flushOwned()
	r.updateGroups()
}

// flushOwned passes the collected changes of ownership to SetOwned, in one call.
func (r *Runner) flushOwned() {
	if len(r.owned) > 0 {
		r.options.SetOwned(r.owned)
		r.owned = map[string]bool{}
	}
}

// lowerNoticeInterval limits how often a MASTER reports a lower-priority advert, because each
// report runs notify scripts.
const lowerNoticeInterval = time.Second

func (r *Runner) noticeLowerPriority(vr *router) {
	if time.Since(vr.lastLowerNotice) < lowerNoticeInterval {
		return
	}

	vr.lastLowerNotice = time.Now()
	r.options.OnChange(Change{
		At:       vr.lastLowerNotice,
		Name:     vr.Name,
		From:     Master,
		To:       Master,
		Priority: vr.machine.Priority(),
		Notice:   LowerPriority,
	})
}

// become counts and reports a router's state transition. The VIPs follow with the next flushOwned.
func (r *Runner) become(vr *router, action Action) {
	vr.since = time.Now()

	var vacancy time.Duration
	if action.To == Master {
		vr.stats.BecameMaster++
	} else if action.From == Master {
		vr.stats.ReleasedMaster++
		if vr.resigned {
			vacancy = vr.skewUnit(vr.Settings.Interval)
		}
	}

	r.owned[vr.Name] = action.To == Master

	// During the fault, a unicast MASTER may have lost our MAC address. It retries only once a second,
	// and until it has an answer we get no adverts, and could take over.
	recovered := action.From == Failed && action.To == Backup
	unicastOnLink := len(vr.Peers) > 0 && vr.Interface != ""
	if recovered && unicastOnLink && r.options.AnnounceSource != nil {
		r.options.AnnounceSource(vr.Interface, r.source(vr))
	}

	r.options.OnChange(Change{
		At:       vr.since,
		Name:     vr.Name,
		From:     action.From,
		To:       action.To,
		Priority: vr.machine.Priority(),
		Why:      action.Why,
		Deleted:  vr.deleted,
		Vacancy:  vacancy,
	})
}

// updateGroups reports each sync group whose state has changed.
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
		for _, vr := range r.routers {
			all = append(all, r.statusOf(vr))
			if clearStats {
				vr.stats = Stats{}
			}
		}
	})

	return all
}

func (r *Runner) statusOf(vr *router) Status {
	s := Status{
		Instance:   vr.Instance,
		State:      vr.machine.State(),
		Since:      vr.since,
		Priority:   vr.machine.Priority(),
		Faults:     slices.Clone(vr.faults),
		Alarms:     vr.detector.list(),
		LastAdvert: vr.machine.LastAdvert(),
		Reason:     vr.machine.reason,
		Stats:      vr.stats,
	}

	s.Stats.Faults = maps.Clone(vr.stats.Faults)
	s.Source = r.source(vr)
	s.Interface = charset.Readable(vr.Interface)

	if vr.machine.handover.inEffect(time.Now()) {
		s.Handover = vr.machine.handover
	}

	return s
}
