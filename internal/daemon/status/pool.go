package status

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A VirtualStatus is the status of a virtual server and its real servers.
type VirtualStatus struct {
	Name       string           `json:"name"`
	Group      string           `json:"group,omitempty"`
	Services   []lvs.ServiceKey `json:"-"`
	Service    []string         `json:"services"` // "tcp/192.0.2.1:80"
	Scheduler  string           `json:"scheduler"`
	Forwarding string           `json:"forwarding"` // the forwarding method of its first real server
	Quorum     bool             `json:"quorum"`
	Sum        int              `json:"weight_sum"`
	Needed     int              `json:"quorum_needed"`
	Hysteresis int              `json:"quorum_hysteresis,omitempty"` // a lost quorum returns at quorum_needed plus this weight
	Sorry      *SorryStatus     `json:"sorry_server,omitempty"`
	Servers    []ServerStatus   `json:"real_servers"`
	Role       string           `json:"role,omitempty" jsonschema:"enum=writer,enum=reader"` // of a pool that follows a database's replication
	Suspended  bool             `json:"suspended,omitempty"`                                 // ha_suspend has paused its health checks
	Discover   []string         `json:"discover,omitempty"`                                  // the discover blocks that add servers to it

	FilePorts bool `json:"-"` // its fwmark services list DR and TUN servers with the port in the file, not with 0
}

// A SorryStatus is the status of a sorry server, which serves while its virtual server has no quorum.
type SorryStatus struct {
	Name   string `json:"name"`
	Serves bool   `json:"serves"`
}

// A ServerStatus is the status of a real server in one virtual server.
type ServerStatus struct {
	Name       string         `json:"name"`
	Address    netip.AddrPort `json:"address"`
	Forwarding string         `json:"forwarding"` // Route, Tunnel, Masq or FullNat
	Alive      bool           `json:"alive"`
	Configured int32          `json:"weight_configured"`
	Weight     int32          `json:"weight"` // the weight in the data path; 0 if it is not serving
	Inhibit    bool           `json:"inhibit_on_failure,omitempty"`
	Since      time.Time      `json:"since,omitzero"`   // when Alive last changed, or it failed while it stood by; absent if neither has happened
	Reason     string         `json:"reason,omitempty"` // why it is not alive
	Override   *Override      `json:"override,omitempty"`
	Leaving    bool           `json:"leaving,omitempty"` // it is drained because its agent asked
	Standby    bool           `json:"standby,omitempty"` // a healthy database server that is out of this pool because another server has the role
	Checks     []CheckStatus  `json:"checks"`
	Found      *FoundServer   `json:"found,omitempty"`   // absent if the file names it
	ByLoad     *LoadWeight    `json:"by_load,omitempty"` // absent without weight_by_load
}

// A CheckStatus is the state and latest result of a health check.
type CheckStatus struct {
	Kind     checker.Kind   `json:"kind"`
	Keyword  string         `json:"keyword,omitempty"` // as in keepalived.conf: MYSQL_CHECK, where kind is DIALOG_CHECK
	Target   netip.AddrPort `json:"target"`
	What     string         `json:"what,omitempty"` // the URL, program or name that is checked
	Up       bool           `json:"up"`
	HasRun   bool           `json:"has_run"`
	Failures int            `json:"failures"` // consecutive failures
	Since    time.Time      `json:"since,omitzero"`
	At       time.Time      `json:"last,omitzero"`
	Took     time.Duration  `json:"took_ns"`
	Reason   string         `json:"reason,omitempty"`
	Weight   int            `json:"weight,omitempty"`
	SharedBy int            `json:"shared_by"` // how many real servers share this check
	// LastFull is when a MYSQL_CHECK last passed although the server said "Too many connections".
	LastFull time.Time `json:"last_full,omitzero"`
	Hung     bool      `json:"hung,omitempty"` // it is up, and had timed out before it came up
}

// fullShownFor is how long a server counts as full after a check has found it so. A server at its limit has room at
// one check and none at the next.
const fullShownFor = time.Minute

// Full reports whether the server passes its checks, but has lately had no room for one of them.
func (s *ServerStatus) Full(now time.Time) bool {
	return s.Alive && slices.ContainsFunc(s.Checks, func(c CheckStatus) bool {
		atLastRun := !c.LastFull.IsZero() && c.LastFull.Equal(c.At)
		return atLastRun || now.Sub(c.LastFull) < fullShownFor
	})
}

// unsteadyFor is how long a server that hung must pass its checks to count as sound. An overloaded server catches up
// while it is out of its pool, and hangs again soon after it has returned.
const unsteadyFor = 15 * time.Second

// Unsteady reports whether the server has only just returned after its checks had timed out.
func (s *ServerStatus) Unsteady(now time.Time) bool {
	return s.Alive && slices.ContainsFunc(s.Checks, func(c CheckStatus) bool {
		return c.Hung && now.Sub(c.Since) < unsteadyFor
	})
}

// NewCheckStatus returns the status of a check that the given number of servers share.
func NewCheckStatus(c *checker.Check, s checker.State, sharedBy int) CheckStatus {
	return CheckStatus{
		Kind:     c.Kind,
		Target:   c.Addr,
		What:     c.Detail(),
		Up:       s.Up,
		HasRun:   s.HasRun,
		Failures: s.Failures,
		Since:    s.Since,
		At:       s.Last.At,
		Took:     s.Last.Took,
		Reason:   s.Last.Reason,
		Weight:   s.Weight,
		SharedBy: sharedBy,
		LastFull: s.LastFull,
		Hung:     s.Hung,
		Keyword:  c.Keyword(),
	}
}
