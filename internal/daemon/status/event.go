package status

import (
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// Kind is what an event is about.
type Kind string

// The kinds of event, each with the values that Event.State can have.
const (
	KindServer   Kind = "server" // a real server in a virtual server: UP, DOWN
	KindVirtual  Kind = "quorum" // a virtual server: UP, DOWN
	KindSorry    Kind = "sorry"  // a sorry server: UP when it starts serving, DOWN when it stops
	KindWeight   Kind = "weight"
	KindLoad     Kind = "load"     // weight_by_load: LOWERED, RESTORED
	KindCheck    Kind = "check"    // a health check: UP, DOWN, or FAILED for a failure that changes nothing yet
	KindOverride Kind = "override" // SET, CLEARED, EXPIRED
	KindGuard    Kind = "guard"    // the mass failure guard: HOLDING, RELEASED
	KindChange   Kind = "change"   // a change made through the API: DONE, UNAUDITED
	KindReload   Kind = "reload"   // DONE, REFUSED
	KindDataPath Kind = "datapath" // FAILED, GONE
	KindPart     Kind = "part"     // FAILED: a part of the director has failed
	KindProblem  Kind = "problem"  // a problem of the verdict: RAISED, CLEARED
	KindIncident Kind = "incident" // a message for people: OPENED, WORSE, RESOLVED, NOTED

	KindSite Kind = "dns_site" // a site of the DNS zone, named in Instance: UP, DOWN, DISABLED, UNKNOWN

	KindBGP   Kind = "bgp"       // a BGP session, with the neighbor in Instance: UP, DOWN
	KindRoute Kind = "bgp_route" // the route of the VIP in Instance: UP, DOWN, or STOP if that was asked for

	KindVRRP      Kind = "vrrp"       // a virtual router: BACKUP, MASTER, FAULT, STOP
	KindVRRPGroup Kind = "vrrp_group" // a sync group: the same states as a virtual router
	KindVRRPNews  Kind = "vrrp_news"  // a virtual router: MASTER_PRIORITY, BACKUP_PRIORITY, MASTER_RX_LOWER_PRI
	KindVRRPAlarm Kind = "vrrp_alarm" // a VRRP alarm: a vrrp.Problem in upper case, or OVER
	KindBFD       Kind = "bfd"        // a BFD session: UP, DOWN
)

// The states of an event of KindProblem.
const (
	ProblemRaised  = "RAISED"
	ProblemCleared = "CLEARED"
)

// An Event is something that happened in a director. Events are logged, listed by the API, and sent to notification
// receivers.
type Event struct {
	Seq           uint64    `json:"seq"` // counts from 1 since the director started
	Time          time.Time `json:"time"`
	Kind          Kind      `json:"kind"`
	State         string    `json:"state"`
	VirtualServer string    `json:"virtual_server,omitempty"`
	RealServer    string    `json:"real_server,omitempty"`
	Instance      string    `json:"instance,omitempty"` // the name of a virtual router, sync group or BFD session
	Priority      int       `json:"priority,omitempty"` // the virtual router's priority
	Message       string    `json:"message"`
	Reason        string    `json:"reason,omitempty"`
	By            string    `json:"by,omitempty"`       // who asked for the change
	From          string    `json:"from,omitempty"`     // where the request for the change came from
	Director      string    `json:"director,omitempty"` // the director where it happened, if not this one
	Standby       bool      `json:"standby,omitempty"`  // a database server or its pool is DOWN only because of the replication roles

	Part     string    `json:"part,omitempty"`    // the part that has failed
	Problem  *Problem  `json:"problem,omitempty"` // the problem that has entered or left the verdict, or an incident's worst
	Incident *Incident `json:"incident,omitempty"`

	Level slog.Level `json:"-"` // the level at which it is logged

	// Restated marks a state that has not changed, which the file asks to report. Only a
	// daemon.Restater gets such an event.
	Restated bool `json:"-"`
	// Origin lets the notifier find the scripts to run. It is not part of the JSON.
	Origin Origin `json:"-"`
}

// Unlogged is the Level of an event that is not logged, because its sender writes its own log line.
const Unlogged = slog.LevelDebug - 4

// An Origin points to the configuration blocks that an event is about.
type Origin struct {
	Virtual  *config.VirtualServer
	Real     *config.RealServer
	Alive    int // how many real servers of Virtual are up after the event
	Instance *vrrpconf.Instance
	Group    *vrrpconf.SyncGroup
}

// A Cause says who asked for a change, from where, and why. It is zero if a signal caused the change.
type Cause struct {
	By, From, Reason string
	Drain            bool // the change is part of a drain
}
