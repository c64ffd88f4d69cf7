package doctor

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// A Source reads a director's state, from Drover's data path or from the kernel's ip_vs. It changes nothing.
type Source interface {
	// Read returns the current state. The caller owns the result.
	Read(ctx context.Context) (*Director, error)
	// Connections calls yield for each connection and persistence template, until yield returns false. The doctor
	// reads only the start of a large table, so the order must not depend on the server.
	Connections(yield func(lvs.Connection) bool) error
}

// A Director is what a Source knows. Only Services is required: a check that lacks its facts reports nothing.
type Director struct {
	// IPVS means that the kernel's ip_vs forwards the packets, so netfilter's rules apply to them.
	IPVS     bool
	Services []lvs.ServiceState // with their counters
	Marks    []lvs.MarkRule     // Drover's mark rules
	Standby  []netip.Addr       // the VIPs that Drover's data path leaves to another director
	// BackupOnly means that ip_vs forwards nothing, because of net.ipv4.vs.backup_only and a running backup daemon.
	BackupOnly bool
	// SharedPorts means that FULLNAT takes its ports from ip_local_port_range, as the host's own connections do.
	SharedPorts bool
	// LocalPorts is how many ports FULLNAT has for each local address and server; 0 if that is unknown.
	LocalPorts int
	// Access returns Drover's access rules. The doctor calls it only if netfilter denies some
	// clients, or on a deployed site.
	Access func() ([]lvs.AccessRule, error)
	// Timeouts are those from which a connection's Expires counts down. Zero means ip_vs's default.
	Timeouts lvs.Timeouts
	// Incidents returns the packets that the data path has lately refused, oldest first.
	Incidents func() ([]Incident, error)
	// IncidentCount grows with each such packet.
	IncidentCount uint64
	// Samples returns the sampled connections, oldest first.
	Samples func() ([]lvs.Sample, error)

	Config   *config.Config   // keepalived.conf, or nil
	Findings []syntax.Finding // of loading Config

	Routers []status.RouterStatus  // the VRRP instances, or nil if their states are unknown
	Pools   []status.VirtualStatus // the health checks' results, or nil if they are unknown
	Names   map[netip.Addr]string  // the real servers' host names, where they are known
	Senders map[netip.Addr]bool    // the machines that may send the requests of client_check, which are no clients
	// Acquitted is what a Watch of this director has last returned as Result.Acquitted. One look can't find that out.
	Acquitted []string
}

// SetMachines fills in Names and Senders from a director's snapshot. Call it after setting Config.
func (d *Director) SetMachines(s *status.Snapshot) {
	d.Names = map[netip.Addr]string{}
	d.Senders = map[netip.Addr]bool{}
	for i := range s.Machines {
		m := &s.Machines[i]
		for _, a := range m.Addresses {
			d.Senders[a] = true
			if m.Name != m.Addresses[0].String() {
				d.Names[a] = m.Name
			}
		}
	}

	for i := range s.Peers {
		d.Senders[s.Peers[i].Address] = true
	}

	checked := func(v config.VirtualServer) bool { return v.ClientCheck != nil }
	if len(s.ClientChecks) == 0 && (d.Config == nil || !slices.ContainsFunc(d.Config.VirtualServers, checked)) {
		d.Senders = nil
	}
}

// An Incident is a packet that the data path did not forward.
type Incident struct {
	At       time.Time
	Counter  string // the name of its outcome, as in "drover datapath status"
	Help     string // what that name means
	Protocol lvs.Protocol
	From, To netip.AddrPort
	Server   netip.AddrPort // if it is a server's reply
	Closes   bool           // a TCP FIN or RST
}

// Facts are all that the checks see: the director's state, its host's, and the answers to probes.
type Facts struct {
	Director
	At       time.Time
	Host     Host
	Firewall *firewall.Ruleset // nil if it has no rules, or is unknown

	probing   bool // probes are allowed and possible
	watched   bool // a Watch has made them, and can wait for more evidence
	deployed  deployment
	vips      map[netip.Addr]vipState
	servers   []*server
	incidents []Incident
	sampled   map[*server][]sample        // the sampled connections of the last seconds
	known     map[clientKey]clientHistory // the clients that any sample shows
	open      map[[2]netip.AddrPort]bool  // by client and VIP: the sampled connections that were not seen to close
	arrivals  map[string]*arrivals        // by service; only a Watch has them
	dropping  map[dropKey]bool            // the drops that are findings; likewise
	routers   map[netip.Addr]*delivery    // by VIP
	// owners has the other machines that answer ARP or NDP for a VIP. A VIP that was not probed is missing.
	owners   map[netip.Addr][]probe.MAC
	macs     map[netip.Addr]probe.MAC // of the real servers
	bypassed []status.Problem         // the result of Bypassed, which can be costly
}
