package status

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// The states of a virtual router in RouterStatus.State and Event.State, as vrrp.State prints them.
const (
	StateInit   = "INIT"
	StateBackup = "BACKUP"
	StateMaster = "MASTER"
	StateFault  = "FAULT"
)

// The states that only the last Event of a virtual router has.
const (
	StateStop    = "STOP"
	StateDeleted = "DELETED" // a reload has removed a router that has notify_deleted
)

// A RouterStatus is the status of a VRRP virtual router.
type RouterStatus struct {
	Name       string            `json:"name"`
	Interface  string            `json:"interface"`
	VRID       uint8             `json:"virtual_router_id"`
	Version    int               `json:"version"`
	State      string            `json:"state"` // INIT, BACKUP, MASTER or FAULT
	Since      time.Time         `json:"since"`
	Base       int               `json:"priority_configured"`
	Priority   int               `json:"priority"` // the effective priority, including tracker weights
	Advert     float64           `json:"advert_interval_seconds"`
	Source     string            `json:"source,omitempty"`
	Addresses  []netip.Addr      `json:"addresses"`
	SyncGroup  string            `json:"sync_group,omitempty"`
	Faults     []string          `json:"faults,omitempty"`
	Alarms     []AlarmStatus     `json:"alarms,omitempty"`
	Handover   *StandStatus      `json:"stands_back,omitempty"`
	LastAdvert *RivalStatus      `json:"last_advert,omitempty"`
	Counters   map[string]uint64 `json:"counters"`
	// Excluded lists the VIPs of virtual_ipaddress_excluded. They move like the others, but the adverts leave them out.
	Excluded []netip.Addr `json:"excluded_addresses,omitempty"`
	// FailingScripts lists the tracked scripts that fail, and only lower the priority.
	FailingScripts []FailingScript `json:"failing_scripts,omitempty"`
}

// IsOwner reports whether this host is the address owner: the machine whose real addresses the virtual router uses.
func (r *RouterStatus) IsOwner() bool { return r.Base == vrrp.OwnerPriority }

// A FailingScript is a tracked vrrp_script with a weight that fails.
type FailingScript struct {
	Name   string `json:"name"`
	Weight int    `json:"weight"`
	Reason string `json:"reason"`
}

// Problems lists every problem that a VRRP alarm can report.
var Problems = vrrp.Problems

// An AlarmStatus is an active VRRP alarm, such as two directors that are both MASTER.
type AlarmStatus struct {
	Problem vrrp.Problem `json:"problem"` // split_brain, no_master, other_addresses or data_path
	Since   time.Time    `json:"since"`
	What    string       `json:"what"`
	Advice  string       `json:"advice"`
	// Mismatch is the difference in settings that causes the alarm, if the adverts show one.
	Mismatch vrrp.Mismatch `json:"mismatch,omitzero"`
}

// A SetupError reports that the director failed to change the host's network, for example to add a VIP. The director
// retries every second.
type SetupError struct {
	Instance string    `json:"instance,omitempty"` // absent if it concerns static lines, or all instances
	Since    time.Time `json:"since"`
	Error    string    `json:"error"`
}

// A StandStatus says that an operator has moved a virtual router to another director.
type StandStatus struct {
	Until time.Time `json:"until,omitzero"` // when the move ends; if absent, it lasts until it is taken back
}

// A RivalStatus describes the last advert received from another router.
type RivalStatus struct {
	From     netip.Addr `json:"from"`
	Priority uint8      `json:"priority"`
	At       time.Time  `json:"at"`
}

// A Move is the result of moving a virtual router to another director, or back.
type Move struct {
	Instance string        `json:"instance"`
	Master   netip.Addr    `json:"master"` // the source address of the new master's adverts
	Took     time.Duration `json:"took_ns"`
}
