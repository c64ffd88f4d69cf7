package doctor

import (
	"context"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Source reads a director's state, from Drover's data path or from the kernel's ip_vs. It changes nothing.
type Source interface {
	// Read returns the current state. The caller owns the result.
	Read(ctx context.Context) (*Director, error)
	// Connections calls yield for each connection and persistence template, until yield returns false. If yield stops
	// it, the next call may continue from there.
	Connections(yield func(lvs.Connection) bool) error
}

// A Director is what a Source knows. Only Services is required: a check that lacks its facts reports nothing.
type Director struct {
	// IPVS means that the kernel's ip_vs forwards the packets, so netfilter's rules apply to them.
	IPVS     bool
	Services []lvs.ServiceState // with their counters
	Marks    []lvs.MarkRule     // Drover's mark rules
	Standby  []netip.Addr       // the VIPs that Drover's data path leaves to another director
	// SynRecvTimeout is the timeout of a connection in SYN_RECV, from which its age follows. Zero means ip_vs's default.
	SynRecvTimeout time.Duration

	Config   *config.Config   // keepalived.conf, or nil
	Findings []config.Finding // of loading Config

	Routers []status.RouterStatus  // the VRRP instances, or nil if their states are unknown
	Pools   []status.VirtualStatus // the health checks' results, or nil if they are unknown
	Names   map[netip.Addr]string  // the real servers' host names, where they are known
}

// Facts are all that the checks see: the director's state, its host's, and the answers to probes.
type Facts struct {
	Director
	At   time.Time
	Host Host
}

// A Host is the machine that the doctor runs on.
type Host struct {
	Name      string
	Addresses []Address
}

// An Address is one of the host's own.
type Address struct {
	Prefix    netip.Prefix // the address, with its network's length
	Interface string
}

// Holds reports whether the host has the address.
func (h *Host) Holds(addr netip.Addr) bool {
	for _, a := range h.Addresses {
		if a.Prefix.Addr() == addr {
			return true
		}
	}
	return false
}
