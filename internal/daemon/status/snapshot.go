// Package status defines what a director reports: its snapshot and its events. The director's parts
// fill them in; commands, the API, metrics and notifications read them. Their JSON is a stable
// interface: add fields, but never rename one.
package status

import (
	"slices"
	"time"
)

// A Snapshot is a director's complete status at one moment. It is immutable.
type Snapshot struct {
	At             time.Time         `json:"at"`
	Started        time.Time         `json:"started"`
	Config         string            `json:"config"`
	Router         string            `json:"router_id,omitempty"`
	Reload         Reloaded          `json:"reload"`
	DataPathError  string            `json:"datapath_error,omitempty"`
	LeftOut        []LeftOut         `json:"left_out,omitempty"` // configured services and servers that are not in effect
	StateFileError string            `json:"keep_error,omitempty"`
	Holding        bool              `json:"mass_failure_guard_holding"`
	ChecksRun      int               `json:"checks"` // the number of distinct health checks
	VirtualServers []VirtualStatus   `json:"virtual_servers"`
	VRRP           []RouterStatus    `json:"vrrp,omitempty"`
	Sync           *SyncStatus       `json:"sync,omitempty"` // absent if connection sync is not configured
	BFD            []NeighbourStatus `json:"bfd,omitempty"`
	BGP            *BGP              `json:"bgp,omitempty"` // absent without a bgp block
	// Unsynced means that a failover would lose connections, because VRRP is configured without connection sync.
	Unsynced bool `json:"connections_unsynced,omitempty"`
	// SetupErrors lists the addresses, routes, rules and VMACs that the director can't add to its host or remove from it.
	SetupErrors []SetupError `json:"setup_errors,omitempty"`
	// Outages lists the VIPs whose real servers this director lacks.
	Outages []Outage `json:"outages,omitempty"`
	// KeyFiles lists the files with the key for connection sync and the password for role checks. Drover 0.3.0 leaves it out.
	KeyFiles []string `json:"key_files,omitzero"`

	Machines []Machine `json:"machines,omitempty"`  // the real servers, if the director polls their agents
	Usage    *Usage    `json:"load,omitempty"`      // the load of the director's own machine, if it polls agents
	Peers    []Peer    `json:"directors,omitempty"` // the other directors
	DataPath DataPath  `json:"data_path,omitzero"`  // absent until the director has a virtual server
	Hooks    Hooks     `json:"hooks,omitzero"`
	Verdict  Verdict   `json:"verdict,omitzero"`
	// Alerts is absent if no receiver gets incidents.
	Alerts *Alerts `json:"alerts,omitempty"`
	// Cluster is absent if this director has joined none.
	Cluster *Cluster `json:"cluster,omitempty"`
	// Discoveries has the servers that each discover block has found.
	Discoveries []Discovery `json:"discover,omitempty"`
	// ClientChecks has the results of client_check, for the services that this director forwards.
	ClientChecks []ClientCheck `json:"client_checks,omitempty"`
	// RestsOn says for each service what the last five minutes have shown: "request" if a request of client_check has
	// succeeded, "packets" if only packets of clients were seen, "nothing", or "standby". Drover 0.4.0 leaves it out.
	RestsOn Bases `json:"rests_on,omitempty"`
	// Zone is absent without a dns_zone block.
	Zone *Zone `json:"dns_zone,omitempty"`
	// Diagnosis has the problems that the doctor's checks have found. They are reported in the verdict.
	Diagnosis []Problem `json:"-"`
	// Clients says whether the services have lately got a packet. It is reported in the verdict.
	Clients Clients `json:"-"`
	// Directory has what the console finds wrong with its directory. It is reported in the verdict.
	Directory DirectoryFaults `json:"-"`
	// SharedConfig has the problems of the configuration that directors share. They are reported in the verdict.
	SharedConfig []Problem `json:"-"`
	// Acquitted identifies, for the doctor, the real servers that serve their clients and ignore its probes.
	Acquitted []string `json:"-"`
	// Parts lists the components that can fail without stopping the director.
	Parts []PartStatus `json:"parts,omitempty"`
}

// DataPath says what forwards a director's packets.
type DataPath struct {
	Kind string `json:"kind" jsonschema:"enum=bpf,enum=ip_vs"`
	Why  string `json:"why,omitempty"` // it was chosen, in English
}

// Hooks lists the faults on this host that stop the data path from forwarding, such as an interface whose XDP or TC
// program was removed.
type Hooks struct {
	Lost    []string `json:"lost,omitempty"`    // interfaces whose hook has been removed
	Deleted int      `json:"deleted,omitempty"` // attached interfaces that no longer exist
	Missing []string `json:"missing,omitempty"` // the names of the deleted interfaces
	Error   string   `json:"error,omitempty"`   // why the data path does not work on any interface
	LRO     []string `json:"lro,omitempty"`     // cards that have LRO on
	// VLANs with reorder_hdr off
	KeepTags []string `json:"keep_tags,omitempty"`
	// the configuration has vlan_xdp, and the data path was loaded without it
	VLANXDPIsOff bool `json:"vlan_xdp_off,omitempty"`
	// the address families whose NAT replies are dropped, because this host has no default route
	NoDefaultRoute []string `json:"no_default_route,omitempty"`
}

// A Section writes one part's status into its own fields of the snapshot. It may read the fields
// that earlier parts have filled in.
type Section func(*Snapshot)

// Frozen reports whether the data path still runs an earlier configuration, because the director can't write to it at
// all. It is false if the data path has only refused some services or servers.
func (s *Snapshot) Frozen() bool {
	refused := func(l LeftOut) bool { return l.Where == "" }
	return s.DataPathError != "" && !slices.ContainsFunc(s.LeftOut, refused)
}

// A LeftOut is a configured service, real server, health check or tracker that is not in effect, although the rest of
// the configuration is.
type LeftOut struct {
	VirtualServer string `json:"virtual_server,omitempty"`
	Service       string `json:"service,omitempty"`     // set if only one of a virtual server's several services is affected
	RealServer    string `json:"real_server,omitempty"` // set if only one real server is affected
	Where         string `json:"where,omitempty"`       // FILE:LINE, if the error is in the configuration itself
	Reason        string `json:"reason"`
}

// String describes the service or server that is not in effect, and the reason, in one line.
func (l LeftOut) String() string {
	text := l.VirtualServer
	if l.Service != "" {
		text += " (" + l.Service + ")"
	}
	if l.RealServer != "" {
		text = l.RealServer + " of " + text
	}
	if text != "" { // else the reason names it
		text += ": "
	}

	text += l.Reason
	if l.Where != "" {
		text += " (" + l.Where + ")"
	}

	return text
}

// Reloaded is the result of the last reload of the configuration.
type Reloaded struct {
	At       time.Time     `json:"at,omitzero"`
	Took     time.Duration `json:"took,omitzero"`
	Error    string        `json:"error,omitempty"` // empty if the file was applied
	Added    int           `json:"added"`           // the number of virtual servers added
	Removed  int           `json:"removed"`
	Rejected int           `json:"rejected"` // reloads refused since the director started
}

// A PartStatus says whether a component of a daemon is running.
type PartStatus struct {
	Name   string    `json:"name"`
	State  string    `json:"state"`           // off (not configured), running, failed (restarts soon) or stuck
	Error  string    `json:"error,omitempty"` // why it failed, or why its configuration can't be used
	Since  time.Time `json:"since,omitzero"`  // when the state last changed
	Status any       `json:"status,omitempty"`
}
