package lab

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// Status describes a lab that is up: its configuration, its topology, and the current state of its nodes and processes.
type Status struct {
	Config
	*Topology
	Processes []ProcessStatus `json:"processes"`
	// Missing nodes are those whose namespace was deleted by hand.
	Missing []string `json:"missing"`
	// Stopped nodes have no process since StopServer.
	Stopped []string `json:"stopped,omitempty"`
	// Masters has, for each VIP, which of the two directors hold it. It is nil for a user who may not look.
	Masters map[netip.Addr][]string `json:"masters,omitempty"`
}

// ProcessStatus is a server process and whether it runs.
type ProcessStatus struct {
	Process
	Alive bool `json:"alive"`
}

// Status returns the current state of the lab's namespaces and processes.
func (l *Lab) Status() Status {
	s := Status{Config: l.Config, Topology: l.Topology, Processes: []ProcessStatus{}, Missing: []string{}}
	for _, p := range l.processes {
		s.Processes = append(s.Processes, ProcessStatus{p, p.Alive()})
	}

	for _, node := range append([]string{Segment}, l.Topology.Nodes...) {
		if _, err := os.Stat(filepath.Join(netnsFolder, l.Namespace(node))); err != nil {
			s.Missing = append(s.Missing, node)
		}
	}

	for _, node := range l.Stoppable() {
		if !slices.ContainsFunc(l.processes, func(p Process) bool { return p.Node == node }) {
			s.Stopped = append(s.Stopped, node)
		}
	}

	if len(l.Topology.directors) > 1 && os.Geteuid() == 0 {
		s.Masters = l.masters()
	}

	return s
}

// masters returns, for each VIP, the directors that hold it. It checks their addresses and not their VRRP state,
// because clients depend on the addresses.
func (l *Lab) masters() map[netip.Addr][]string {
	masters := map[netip.Addr][]string{}
	for _, node := range l.Topology.directors {
		var addresses []netlink.Addr
		_ = l.Do(node, func() (err error) { // a missing namespace holds nothing
			addresses, err = rtnl.Addresses(nil, netlink.FAMILY_ALL)
			return err
		})

		for _, vip := range l.Topology.VIPs {
			const lo = 1 // a director that is a server too has the VIP there
			isVIP := func(a netlink.Addr) bool { return a.LinkIndex != lo && a.IP.Equal(vip.AsSlice()) }
			if slices.ContainsFunc(addresses, isVIP) {
				masters[vip] = append(masters[vip], node)
			}
		}
	}

	return masters
}
