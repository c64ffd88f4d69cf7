package vrrp

import (
	"net/netip"
	"time"
)

// State is the state of a virtual router on this host. The numbers match keepalived's dumps.
type State uint8

// The states of a virtual router.
const (
	Init   State = 0
	Backup State = 1
	Master State = 2
	Failed State = 3 // keepalived's FAULT: an interface is down, or a tracker has failed
)

func (s State) String() string { return [...]string{"INIT", "BACKUP", "MASTER", "FAULT"}[s] }

// OwnerPriority is the priority of the router that owns the addresses (RFC 9568, Section 5.2.4).
const OwnerPriority = 255

// resignPriority is the priority of the advert by which a MASTER gives up its role (RFC 9568, Section 5.2.4).
const resignPriority = 0

// Settings configures a Machine.
type Settings struct {
	Version      int
	Priority     int           // 1 to 255
	StartMaster  bool          // "state MASTER": at the start, wait only a little over one advert interval
	Interval     time.Duration // between adverts
	DownAdverts  int           // intervals without an advert before a backup takes over; normally 3
	NoPreempt    bool          // a backup with higher priority does not take over
	PreemptDelay time.Duration // from the first lower-priority advert until a backup preempts
	// HigherSend makes a master send one last advert before it yields to a higher priority (higher_prio_send_advert).
	// LowerNoAdvert keeps it from answering a lower-priority advert (lower_prio_no_advert).
	HigherSend, LowerNoAdvert bool
	Source                    netip.Addr // of our adverts; on equal priority, the higher address wins
}

// An Action is something that a Machine asks its caller to do.
type Action struct {
	Kind     ActionKind
	Priority uint8 // for Send
	From, To State // for Become
	Why      string
}

// ActionKind is the type of an Action.
type ActionKind int

// The kinds of action.
const (
	Send     ActionKind = iota // send an advert with Priority
	Become                     // change state: add or remove the VIPs, and notify
	Announce                   // announce the VIPs again, because another router has claimed them
	Renew                      // renew the leases on the VIPs, although no advert is sent
)

// LastAdvert describes the most recent advert from another router.
type LastAdvert struct {
	Addr     netip.Addr
	Priority uint8
	Interval time.Duration
	At       time.Time
}

// A Machine is the state machine of a virtual router (RFC 9568, Section 6.4), extended with keepalived's FAULT and
// preempt_delay. It has no clock and does no I/O: the caller passes in the time, and carries out TakeActions after each
// call.
type Machine struct {
	settings       Settings
	group          *Group
	state          State
	priority       int // effective priority, including tracker weights
	failed         bool
	waiting        bool      // a tracker that may cause a fault has no result yet
	due            time.Time // as MASTER, the next advert; as BACKUP, the takeover
	ready          bool      // it would be MASTER if the rest of its group were ready
	masterResigned bool      // the master has sent priority 0
	syncBehind     bool      // we lack the master's connections, so don't preempt it
	extraWait      bool      // after a stall, we have already waited for one more advert
	preemptSince   time.Time // when lower-priority adverts began, or zero
	preempting     bool      // it has ignored the last advert, whose priority was lower
	reason         Reason    // why it last became MASTER
	lastAdvert     LastAdvert
	handover       Handover
	lastResort     bool // see LastResort
	offer          offer
	actions        []Action
}

// NewMachine returns a machine in state Init. Call Start to run it.
func NewMachine(s Settings) *Machine {
	return &Machine{settings: s, priority: s.Priority, lastAdvert: LastAdvert{Interval: s.Interval}}
}

// State returns the current state.
func (m *Machine) State() State { return m.state }

// Priority returns the effective priority, which includes tracker weights.
func (m *Machine) Priority() int { return m.priority }

// LastAdvert returns the most recent advert from another router. Its address is invalid if none has arrived.
func (m *Machine) LastAdvert() LastAdvert { return m.lastAdvert }

// Due returns when Tick should be called next, or the zero time if no timer is running.
func (m *Machine) Due() time.Time { return m.due }

// TakeActions returns the pending actions in order, and clears them.
func (m *Machine) TakeActions() []Action {
	actions := m.actions
	m.actions = nil
	return actions
}

// skew returns Skew_Time, which makes backups with higher priority take over sooner (RFC 3768, Section 6.1; RFC 9568,
// Section 6.1).
func (m *Machine) skew() time.Duration {
	return time.Duration(256-m.priority) * m.settings.skewUnit(m.lastAdvert.Interval) / 256
}

// skewUnit returns the upper bound of Skew_Time, given the master's advert interval.
func (s *Settings) skewUnit(interval time.Duration) time.Duration {
	if s.Version == 2 {
		return time.Second
	}
	return interval
}

// downInterval returns how long a backup waits for an advert before it takes over.
func (m *Machine) downInterval() time.Duration {
	return time.Duration(m.settings.DownAdverts)*m.lastAdvert.Interval + m.skew()
}

// canStart reports whether the machine is in Init and can leave it. It must wait for the first
// results of its own and its sync group's trackers, unless a fault already means that it starts in
// FAULT.
func (m *Machine) canStart() bool { return m.state == Init && (!m.isWaiting() || m.isFailed()) }

func (m *Machine) isWaiting() bool {
	return m.waiting || m.group.has(func(m *Machine) bool { return m.waiting })
}

// Start moves the machine from Init to its first state.
func (m *Machine) Start(now time.Time) {
	switch {
	case m.isFailed():
		m.become(Failed, "it starts with a fault")

	case m.group.has((*Machine).isMaster):
		m.takeOver(now, "its sync group is MASTER")

	case m.priority == OwnerPriority:
		m.ready = true
		m.tryMaster(now, "it owns the addresses")

	default:
		m.become(Backup, "it begins")
		m.due = now.Add(m.downInterval())
		if m.settings.StartMaster {
			m.due = now.Add(m.settings.Interval + m.settings.Interval/256)
		}
	}
}

// resign makes a MASTER a BACKUP, and invites the other routers to take over. If none does within the down interval,
// this router becomes MASTER again.
func (m *Machine) resign(now time.Time, why string) {
	m.send(resignPriority)
	m.become(Backup, why)

	m.lastAdvert.Interval = m.settings.Interval
	m.due = now.Add(m.downInterval())
}

// Tick handles an expired timer: a backup takes over, and a master sends its next advert.
func (m *Machine) Tick(now time.Time) {
	if m.due.IsZero() || now.Before(m.due) {
		return
	}

	switch m.state {
	case Backup:
		// After a long stall, this host may have lost the adverts of a healthy master. Wait for one more.
		if !m.extraWait && now.Sub(m.due) > m.lastAdvert.Interval {
			m.extraWait = true
			m.due = now.Add(m.lastAdvert.Interval + m.skew())
			return
		}

		why := "no advert in time"
		if m.masterResigned {
			why = "the master has stepped down"
		}

		m.ready = true
		m.tryMaster(now, why)

	case Master:
		m.sendPeriodic(now)

		// Count from the due time, so that the adverts don't drift. After a stall, skip the missed adverts.
		m.due = m.due.Add(m.settings.Interval)
		if m.due.Before(now) {
			m.due = now.Add(m.settings.Interval)
		}
	}
}

// tryMaster makes the whole group MASTER if every member is ready. Otherwise it tries again after one interval.
func (m *Machine) tryMaster(now time.Time, why string) {
	if !m.group.allReady() {
		// The router may be an address owner that starts, or whose fault is over.
		if m.state != Backup {
			m.become(Backup, "its group is not ready")
		}

		m.due = now.Add(m.lastAdvert.Interval + m.settings.Interval/256)
		return
	}

	for _, member := range m.group.membersOf(m) {
		if member.state != Master {
			member.takeOver(now, why)
		}
	}
}

func (m *Machine) takeOver(now time.Time, why string) {
	// A MASTER goes by its own interval, not by the interval of the previous master.
	m.lastAdvert.Interval = m.settings.Interval

	// The advert comes first, so that other backups don't take over too.
	m.advertise(now)

	// The reason depends on flags that the transition resets.
	m.reason = m.takeOverReason()
	m.become(Master, why)
}

// advertise sends an advert at once, which ends any offer, and restarts the advert timer.
func (m *Machine) advertise(now time.Time) {
	m.offer.ends = time.Time{}
	m.send(uint8(m.priority))
	m.due = now.Add(m.settings.Interval)
}

func (m *Machine) send(priority uint8) {
	m.actions = append(m.actions, Action{Kind: Send, Priority: priority})
}

// become enters state s, and forgets what the machine has observed in its previous state.
func (m *Machine) become(s State, why string) {
	m.actions = append(m.actions, Action{Kind: Become, From: m.state, To: s, Why: why})
	m.state = s

	m.preemptSince = time.Time{}
	m.extraWait = false
	m.masterResigned = false
	m.preempting = false

	if s != Master {
		m.ready = false
	}
	if s == Failed {
		m.due = time.Time{}
	}
}

// SetPriority sets the effective priority, unless the router is the address owner. It restarts no timer.
func (m *Machine) SetPriority(priority int) {
	if m.settings.Priority != OwnerPriority {
		m.priority = m.setLastResort(priority)
	}
}

// SetBehind sets whether connection sync has yet to copy the master's connections to this host. While that is so, the
// machine puts off preempting a lower-priority master.
func (m *Machine) SetBehind(behind bool) { m.syncBehind = behind }

func (m *Machine) isFailed() bool {
	return m.failed || m.group.has(func(m *Machine) bool { return m.failed })
}

func (m *Machine) isMaster() bool { return m.state == Master }

// applyFault moves the machine into or out of FAULT, by its own faults and those of its sync group.
func (m *Machine) applyFault(now time.Time, why string) {
	failed := m.isFailed()
	inFault := m.state == Failed
	if m.state == Init || failed == inFault {
		return
	}

	switch {
	case failed:
		if m.state == Master {
			m.send(resignPriority)
		}
		m.become(Failed, why)

	case m.isWaiting():
		// A tracker has no result yet, so the fault may not be over.

	case m.priority == OwnerPriority:
		m.ready = true
		m.tryMaster(now, why)

	default:
		m.lastAdvert.Interval = m.settings.Interval
		m.become(Backup, why)
		m.due = now.Add(m.downInterval())
	}
}

// Stop shuts the virtual router down. A master sends priority 0, so that a backup takes over after only its skew time.
func (m *Machine) Stop() {
	if m.state == Master {
		m.send(resignPriority)
	}

	m.actions = append(m.actions, Action{Kind: Become, From: m.state, To: Init, Why: "stopped"})
	m.state = Init
	m.due = time.Time{}
}

// reconfigure applies the settings from a reload. The timers keep running, and what the trackers have added to or taken
// from the old priority is applied to the new priority.
func (m *Machine) reconfigure(s Settings) {
	added := m.priority - m.settings.Priority
	m.settings = s

	m.priority = s.Priority
	if s.Priority != OwnerPriority {
		m.priority = min(max(s.Priority+added, 1), OwnerPriority-1)
	}

	if m.state == Master {
		m.lastAdvert.Interval = s.Interval
	}
}
