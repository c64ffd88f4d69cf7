package rules

import (
	"bytes"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// SaveForBoot returns the lines that recreate the manually configured part of the data path. It leaves out the servers
// that the director manages and the VIPs of its virtual routers.
func SaveForBoot(status *datapath.Status, managed map[lvs.ServiceKey][]netip.AddrPort, routers []netip.Addr) (string, error) {
	return locked(func(t active.Table) (string, error) {
		manual := &manualTable{t, managed, routers}
		vips, err := manual.addresses()
		if err != nil {
			return "", err
		}

		text := bytes.NewBufferString("\n# The data path\n" + loadLines(status) + "\n")
		if err := save(text, manual); err != nil {
			return "", err
		}

		if len(vips) > 0 {
			fmt.Fprintf(text, "\n# VIPs on this machine's interfaces, when all else is in force\n%s\n",
				strings.Join(vips, "\n"))
		}

		return text.String(), nil
	})
}

// loadLines returns the commands that load the data path as it is now: one for each hook that the user chose, and one
// for the other interfaces.
func loadLines(s *datapath.Status) string {
	named := map[string]string{} // the interfaces, by the flag that they need
	for _, i := range s.Interfaces {
		hook := ""
		if i.Asked {
			hook = " --hook " + string(i.AskedHook())
		}
		named[hook] += " --interface " + shell.Quote(InterfaceValue(i.Name))
	}

	if len(named) == 0 {
		named[""] = ""
	}

	size := ""
	if s.Capacity != datapath.DefaultConnections && s.Capacity != 0 {
		size = fmt.Sprintf(" --connections %d", s.Capacity)
	}

	vlans := ""
	if s.VLANXDP {
		vlans = " --vlan-xdp"
	}

	var lines strings.Builder
	for _, hook := range slices.Sorted(maps.Keys(named)) {
		lines.WriteString("datapath load" + named[hook] + size + hook + vlans + "\n")
	}

	return lines.String()
}

// InterfaceValue returns the value of a flag --interface that names just this interface. The flag takes a list, as CSV.
func InterfaceValue(name string) string {
	if !strings.ContainsAny(name, `,"`) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// deviceWord quotes a name only if it has quotes, because the package's removal reads a VIP's line without undoing any.
func deviceWord(name string) string {
	if !strings.ContainsAny(name, `'"`) {
		return name
	}
	return shell.Quote(name)
}

// A manualTable shows only the services, servers and standby VIPs that were configured by hand. The director recreates
// its own from its configuration. If they were restored from a file, it would take them for manual ones.
type manualTable struct {
	savedTable
	managed map[lvs.ServiceKey][]netip.AddrPort
	routers []netip.Addr // VIPs of virtual routers, which add them and set their standby state
}

// Services returns the services and servers that were added by hand. It leaves out the servers that
// the director manages, and a service that the director manages unless it has a manually added
// server.
func (t *manualTable) Services() ([]lvs.ServiceState, error) {
	all, err := t.savedTable.Services()
	var manual []lvs.ServiceState
	for _, s := range all {
		ours, managed := t.managed[s.ServiceKey]
		s.Destinations = slices.DeleteFunc(slices.Clone(s.Destinations), func(d lvs.Destination) bool {
			return slices.Contains(ours, d.Addr)
		})
		if !managed || len(s.Destinations) > 0 {
			manual = append(manual, s)
		}
	}

	return manual, err
}

// Standby returns the standby VIPs, except the VIPs that belong to virtual routers.
func (t *manualTable) Standby() ([]netip.Addr, error) {
	vips, err := t.savedTable.Standby()
	return slices.DeleteFunc(vips, func(a netip.Addr) bool { return slices.Contains(t.routers, a) }), err
}

// addresses returns the commands that add the services' VIPs to the interfaces that have them now. Only /32 and /128
// addresses count as VIPs; all others belong to the network's own configuration.
func (t *manualTable) addresses() ([]string, error) {
	services, err := t.Services()
	if err != nil {
		return nil, err
	}

	marks, err := t.Marks()
	if err != nil {
		return nil, err
	}

	vips := map[netip.Addr]bool{}
	for _, s := range services {
		vips[s.Addr.Addr()] = true
	}

	for _, m := range marks {
		if m.Destination.IsSingleIP() {
			vips[m.Destination.Addr()] = true
		}
	}

	for _, vip := range t.routers {
		delete(vips, vip)
	}

	return addressLines(vips)
}

func addressLines(vips map[netip.Addr]bool) ([]string, error) {
	links, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}

	var lines []string
	for _, link := range links {
		if link.Attrs().Name == "lo" {
			continue // a real server's, or the host's own
		}

		addresses, err := rtnl.Addresses(link, netlink.FAMILY_ALL)
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", link.Attrs().Name, err)
		}

		for _, a := range addresses {
			ip, _ := netip.AddrFromSlice(a.IP)
			if ones, bits := a.Mask.Size(); ones == bits && vips[ip.Unmap()] {
				lines = append(lines, "ip address add "+a.IPNet.String()+" dev "+deviceWord(link.Attrs().Name))
			}
		}
	}

	return lines, nil
}
