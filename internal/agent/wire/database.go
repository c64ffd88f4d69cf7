package wire

import "net/netip"

// DatabaseStatus is the status of the MariaDB cluster, as the agent of one of its servers sees it.
type DatabaseStatus struct {
	Primary  string            `json:"primary"` // by the newest record; it may be down
	Writes   Writes            `json:"writes"`
	Servers  []DatabaseServer  `json:"servers"`
	Problems []DatabaseProblem `json:"problems"`
	Failover *AutoFailover     `json:"failover,omitempty"` // only with failover auto
	Self     Member            `json:"-"`                  // the server that sees it so
}

// AutoFailover says whether the agents would replace the primary by themselves.
type AutoFailover struct {
	Ready  bool   `json:"ready"`
	Reason string `json:"reason,omitempty"` // why not; while writes have stopped, why Drover waits
}

// NoFailover is the kind of the DatabaseProblem which says that failover auto is set, but would not work.
const NoFailover = "NO_FAILOVER"

// Writes says what happens to a commit in the database cluster at the moment. For example, it
// succeeds once a replica has it ("protected"), succeeds without a replica ("alone"), or finds no
// primary ("stopped").
type Writes string

// A DatabaseRole is a server's current role in the database cluster, such as "primary", "replica" or "down".
type DatabaseRole string

// RoleReplica is the role of a server that follows the primary. Package mariadb has the other roles.
const RoleReplica DatabaseRole = "replica"

// A Member is a database server as the configuration names it.
type Member struct {
	Name    string     `json:"name"`
	Address netip.Addr `json:"address"`
}

// DatabaseServer is the status of one server of the cluster.
type DatabaseServer struct {
	Member
	Role        DatabaseRole `json:"role"`
	Writable    bool         `json:"writable"`
	Replicating bool         `json:"replicating"`
	SemiSync    bool         `json:"semi_sync"` // a primary waits, a replica acknowledges
	Position    string       `json:"position,omitempty"`
	Behind      *uint64      `json:"transactions_behind,omitempty"`
	Lag         *float64     `json:"lag_seconds,omitempty"` // nil without a heartbeat
}

// A DatabaseProblem is something wrong, and what to do about it.
type DatabaseProblem struct {
	Server string `json:"server"`
	Kind   string `json:"kind"` // one word in capitals, as in the agent's events
	Text   string `json:"text"`
	Cure   string `json:"cure"`
}

// A SwitchoverPreflight is the result of the checks before a switchover.
type SwitchoverPreflight struct {
	Behind   uint64   `json:"transactions_behind"` // the new primary applies them first
	Replicas []string `json:"replicas"`            // that will follow it
	Left     []string `json:"left,omitempty"`      // the servers that are down, or can't follow
	Longest  uint64   `json:"longest_seconds"`     // of the site's running statements; a long write stops the switchover
}

// A FailoverPreflight is the result of the checks before a failover that would lose no commit.
type FailoverPreflight struct {
	From     string   `json:"from"`
	To       string   `json:"to"`
	Behind   uint64   `json:"transactions_behind"` // the new primary applies them first
	Replicas []string `json:"replicas"`            // that will follow it
	Left     []string `json:"left,omitempty"`      // the servers that have to rejoin
}

// A Move is the result of a switchover or a failover.
type Move struct {
	From     string   `json:"from"`
	To       string   `json:"to"`
	Changed  bool     `json:"changed"`            // false: To was taking writes already
	Seconds  float64  `json:"seconds"`            // that the move took
	Replicas []string `json:"replicas,omitempty"` // that were turned to it
	Left     []string `json:"left,omitempty"`     // the servers that have to rejoin
	Risks    []string `json:"risks,omitempty"`    // of lost commits, which the operator has accepted
	Warning  string   `json:"warning,omitempty"`  // why a director sends no writes to To
}
