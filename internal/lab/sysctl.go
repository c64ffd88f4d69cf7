package lab

import (
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

type setting struct{ name, value string }

// segmentSysctls turn IPv6 off in the namespace that holds the bridges, so that bridges and their
// ports get no addresses.
var segmentSysctls = []setting{
	{"net/ipv6/conf/all/disable_ipv6", "1"},
	{"net/ipv6/conf/default/disable_ipv6", "1"},
}

// perInterface lists the sysctls that are set in conf/all for existing interfaces, and in conf/default for later ones.
var perInterface = []setting{
	{"net/ipv4/conf/%s/rp_filter", "0"},        // replies of DR come from where no route to the VIP points
	{"net/ipv4/conf/%s/send_redirects", "0"},   // a one-armed director would send its clients past itself
	{"net/ipv4/conf/%s/accept_redirects", "0"}, //
	{"net/ipv4/conf/%s/arp_ignore", "0"},       // a new namespace may inherit the machine's (devconf_inherit_init_net)
	{"net/ipv4/conf/%s/arp_announce", "0"},     //
	{"net/ipv6/conf/%s/accept_dad", "0"},       // addresses are usable at once
	{"net/ipv6/conf/%s/accept_ra", "0"},        //
	{"net/ipv6/conf/%s/accept_redirects", "0"}, //
}

// prepareNode sets the sysctls of a node before it has interfaces, and brings lo up.
func (l *Lab) prepareNode(node string) error {
	disable6, forward := "0", "0"
	if l.Config.Family == V4 {
		disable6 = "1"
	}
	if l.Topology.forwards[node] {
		forward = "1"
	}

	var all []setting
	for _, where := range []string{"all", "default"} {
		for _, s := range perInterface {
			all = append(all, setting{fmt.Sprintf(s.name, where), s.value})
		}

		all = append(all,
			setting{"net/ipv6/conf/" + where + "/disable_ipv6", disable6},
			setting{"net/ipv6/conf/" + where + "/forwarding", forward},
		)
	}

	// ip_forward resets other values (ip-sysctl.rst), so it goes first.
	all = slices.Insert(all, 0, setting{"net/ipv4/ip_forward", forward})
	if err := setSysctls(all); err != nil {
		return err
	}

	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("find lo: %w", err)
	}

	return netlink.LinkSetUp(lo)
}

// setSysctls sets sysctls in the thread's network namespace.
func setSysctls(all []setting) error {
	for _, s := range all {
		if err := sysctl.Set(s.name, s.value); err != nil {
			return err
		}
	}
	return nil
}
