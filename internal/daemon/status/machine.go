package status

import (
	"net/netip"
	"time"
)

// A ContactState says whether another machine answers this director's requests.
type ContactState string

// The values of ContactState.
const (
	Asking  ContactState = "asking"  // the first request has not been answered yet
	Answers ContactState = "answers" // its data is current
	Silent  ContactState = "silent"  // it has stopped answering, so its data is stale
	Unheard ContactState = "unheard" // it has not answered since this director started
	Refused ContactState = "refused" // it has another key, or its answer can't be used
)

// A Contact says whether another machine answers, and how old its data is. The times are by this director's clock.
type Contact struct {
	State    ContactState `json:"state" jsonschema:"enum=asking,enum=answers,enum=silent,enum=unheard,enum=refused"`
	Since    time.Time    `json:"since"`           // when the state last changed
	LastSeen time.Time    `json:"heard,omitzero"`  // when it last answered
	Error    string       `json:"error,omitempty"` // why it does not answer
}

// A Machine is a real server as its agent last described it.
type Machine struct {
	Name      string       `json:"name"`      // its host name, or its first address if the name is missing or not unique
	Addresses []netip.Addr `json:"addresses"` // its addresses in the configuration
	// LeavingSince is when it asked to be drained; absent if it wants to serve.
	LeavingSince time.Time `json:"leaving_since,omitzero"`
	// KeepsRoles means that it does not mean to stop, so a database's pool may keep it.
	KeepsRoles bool `json:"-"`
	// Jobs has the last run on this machine of each of the site's cron jobs. The verdict reports those that have failed.
	Jobs []JobRun `json:"-"`
	Contact
	Health
}

// A JobRun is a finished run of a cron job that "drover deploy" has installed.
type JobRun struct {
	Name   string    `json:"name"`
	Ended  time.Time `json:"ended"`
	Status int       `json:"status"` // its exit status
}

// Health is what an agent reports about its machine.
type Health struct {
	Usage   *Usage      `json:"load,omitempty"`
	Parts   []AgentPart `json:"parts,omitempty"`
	Faults  []Fault     `json:"faults,omitempty"`
	Repairs int         `json:"repairs,omitempty"` // how often the agent has repaired VIPs, ARP settings or tunnels since it started
	// Proxies are the layer-7 proxies on the machine. Their problems are among the faults.
	Proxies []ProxySummary `json:"proxies,omitempty"`
}

// An AgentPart is the state of an agent's component, which one block of drover.conf configures.
type AgentPart struct {
	Name  string `json:"name"`
	State string `json:"state"` // running, failed or stuck
}

// A Fault is a problem that an agent has detected. The director's verdict gives it a level and a description.
type Fault struct {
	Code    Code      `json:"code"`
	Subject string    `json:"subject,omitempty"` // distinguishes faults with the same code
	Values  Values    `json:"values,omitempty"`
	Since   time.Time `json:"since,omitzero"` // when this director first learned of the fault
}

// A Peer is a summary of another director.
type Peer struct {
	Name    string     `json:"name"` // its router_id, or its address
	Address netip.Addr `json:"address"`
	Contact
	VRRP     []PeerRouter `json:"vrrp,omitempty"`
	BGP      *PeerBGP     `json:"bgp,omitempty"`      // absent without a bgp block there
	Problems []Problem    `json:"problems,omitempty"` // the problems in that director's own verdict
	Clients  Clients      `json:"clients,omitempty"`  // as in that verdict
	Alerts   *Alerts      `json:"-"`                  // nil if it sends no incidents
	// Differences lists the services that it has configured differently from this director.
	Differences []Difference `json:"differences,omitempty"`
	Configured  time.Time    `json:"configured,omitzero"` // when it started or last reloaded, by this director's clock
}

// A Difference is the first way in which one service differs between this director and another.
type Difference struct {
	Service  string  `json:"service"`            // "tcp/192.0.2.1:80"
	Instance string  `json:"instance,omitempty"` // this director's virtual router with the VIP; absent for a firewall mark
	Setting  Setting `json:"setting" jsonschema:"enum=virtual_server,enum=real_server,enum=lvs_sched,enum=lvs_method"`
	Here     string  `json:"here,omitempty"`  // this director's value; absent if it lacks the service or the server
	There    string  `json:"there,omitempty"` // the same for the other director
}

// A Setting is the keyword of keepalived.conf that a Difference is about.
type Setting string

// The values of Setting.
const (
	SettingService   Setting = "virtual_server"
	SettingServer    Setting = "real_server"
	SettingScheduler Setting = "lvs_sched"
	SettingMethod    Setting = "lvs_method"
)

// A PeerRouter is a virtual router of another director.
type PeerRouter struct {
	Name      string       `json:"name"`
	State     string       `json:"state"`
	Since     time.Time    `json:"since"` // when it entered the state, by this director's clock
	Addresses []netip.Addr `json:"addresses"`
}
