package twin

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// An observation is what a host shows after a step, such as "state V1": "MASTER". A key begins with its kind.
type observation map[string]string

// add adds a value to those of a key.
func (o observation) add(key, value string) {
	if o[key] != "" {
		values := append(strings.Split(o[key], ", "), value)
		slices.Sort(values)
		value = strings.Join(values, ", ")
	}
	o[key] = value
}

// A difference is a key on which the twins disagree. A missing value is "".
type difference struct{ key, keepalived, drover string }

func (d difference) kind() string {
	kind, _, _ := strings.Cut(d.key, " ")
	return kind
}

// object returns the name, address or prefix that the difference is about.
func (d difference) object() string {
	return strings.Fields(strings.Replace(d.key, " from ", " ", 1) + " -")[1]
}

func (d difference) String() string {
	if key, ok := strings.CutPrefix(d.key, expected); ok {
		return fmt.Sprintf("%s: expected %q, Drover %q", key, d.keepalived, d.drover)
	}
	return fmt.Sprintf("%s: keepalived %q, Drover %q", d.key, d.keepalived, d.drover)
}

func compare(keepalived, drover observation) []difference {
	both := maps.Clone(keepalived)
	maps.Copy(both, drover)

	var all []difference
	for _, key := range slices.Sorted(maps.Keys(both)) {
		if keepalived[key] != drover[key] {
			all = append(all, difference{key, keepalived[key], drover[key]})
		}
	}

	return all
}

func (h *host) observe() (observation, error) {
	o := observation{}
	// The director answers first, so it has worked off what the step has caused.
	return o, errors.Join(h.director.observe(o), h.near.run(func() error { return observeKernel(o) }), h.recorder.observe(o))
}

// settings are the sysctls of an interface that either program may change, with %s for the interface.
var settings = []string{
	"net/ipv4/conf/%s/arp_ignore", "net/ipv4/conf/%s/arp_filter", "net/ipv4/conf/%s/arp_announce", "net/ipv4/conf/%s/rp_filter",
	"net/ipv4/conf/%s/accept_local", "net/ipv4/conf/%s/promote_secondaries", "net/ipv4/conf/%s/forwarding", "net/ipv6/conf/%s/disable_ipv6",
}

// observeKernel adds the links, sysctls, addresses, routes and rules of the thread's namespace to o.
func observeKernel(o observation) error {
	all, err := rtnl.Links()
	if err != nil {
		return err
	}

	names := map[int]string{-1: "all", -2: "default"}
	for _, link := range all {
		names[link.Attrs().Index] = link.Attrs().Name
	}

	for _, link := range all {
		a := link.Attrs()
		if link.Type() == "macvlan" {
			o["vmac "+a.Name] = fmt.Sprint(a.HardwareAddr, " on ", names[a.ParentIndex])
		} else if slices.Contains(links, a.Name) {
			o["link "+a.Name] = linkState(a.Flags)
		}
	}

	for _, name := range names {
		if name != "lo" {
			observeSettings(o, name)
		}
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	for _, a := range addresses {
		if !a.IP.IsLinkLocalUnicast() {
			o.add("address "+a.IPNet.String(), fmt.Sprintf("dev %s scope %d", names[a.LinkIndex], a.Scope))
		} else if slices.Contains(links, names[a.LinkIndex]) {
			o["link-local "+names[a.LinkIndex]] = "yes"
		}
	}

	return errors.Join(err, observeRouting(o, netlink.FAMILY_V4, names), observeRouting(o, netlink.FAMILY_V6, names))
}

func linkState(flags net.Flags) string {
	switch {
	case flags&net.FlagUp == 0:
		return "down"
	case flags&net.FlagRunning == 0:
		return "no carrier"
	}

	return "up"
}

// observeSettings adds an interface's sysctls. A step reads hundreds, so it makes only the three
// system calls that each needs.
func observeSettings(o observation, link string) {
	var value [16]byte
	for _, setting := range settings {
		path := fmt.Sprintf(setting, link)
		fd, err := unix.Open("/proc/sys/"+path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			continue // a VMAC may have gone meanwhile
		}

		if n, err := unix.Read(fd, value[:]); err == nil {
			o["sysctl "+path] = strings.TrimSpace(string(value[:n]))
		}

		unix.Close(fd)
	}
}

// observeRouting leaves out who has added a route or rule, as each program has its own protocol number.
func observeRouting(o observation, family int, names map[int]string) error {
	routes, err := rtnl.Retry(func() ([]netlink.Route, error) {
		return netlink.RouteListFiltered(family, &netlink.Route{Table: unix.RT_TABLE_UNSPEC}, netlink.RT_FILTER_TABLE)
	})
	if err != nil {
		return err
	}

	for _, r := range routes {
		if r.Table == unix.RT_TABLE_LOCAL || r.Dst != nil && r.Dst.IP.IsLinkLocalUnicast() {
			continue
		}

		kind := "route"
		if r.Protocol == unix.RTPROT_KERNEL {
			kind = "subnet"
		}

		o.add(fmt.Sprintf("%s %s table %d", kind, r.Dst, r.Table),
			fmt.Sprintf("type %d via %s dev %s metric %d scope %d",
				r.Type, r.Gw, names[r.LinkIndex], r.Priority, r.Scope))
	}

	rules, err := rtnl.Retry(func() ([]netlink.Rule, error) { return netlink.RuleList(family) })
	for _, r := range rules {
		o.add(fmt.Sprintf("rule from %s", r.Src), fmt.Sprintf("table %d priority %d", r.Table, r.Priority))
	}

	return err
}
