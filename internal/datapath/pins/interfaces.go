package pins

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// Interface is a network interface that a program is attached to.
type Interface struct {
	Name  string `json:"name"`
	Index int    `json:"index"`
	Mode  string `json:"mode"`            // native at XDP, else generic: the first release's names
	Hook  Hook   `json:"hook,omitempty"`  // xdp | tc
	Why   string `json:"why,omitempty"`   // the reason for that hook
	Asked bool   `json:"asked,omitempty"` // the user chose the hook

	ReadsTags bool   `json:"reads_tags,omitempty"` // XDP takes the frames of its VLANs
	Trunk     string `json:"trunk,omitempty"`      // of a VLAN at XDP: the interface that runs the program

	// Only a status has the rest.

	Detail string   `json:"detail,omitempty"` // what the driver objects to, in its own words if it has any
	Remedy []string `json:"remedy,omitempty"` // the commands that would give it XDP
	// The hook that carries the traffic. It is tc, although Hook is xdp, while TC does what the driver fails to do.
	EffectiveHook Hook   `json:"effective_hook,omitempty"`
	EffectiveWhy  string `json:"effective_why,omitempty"` // the reason for that hook
}

// AskedHook returns the hook that the user chose, or "".
func (i Interface) AskedHook() Hook {
	switch {
	case !i.Asked:
		return ""
	case i.ReadsTags:
		return XDP
	}

	return i.Hook
}

// ErrNoInterface says that there is nothing to attach to.
var ErrNoInterface = errors.New("no interface to attach to: none is up with a global address; " +
	"name one with --interface or in DROVER_INTERFACE")

// ErrNoEthernet is returned for devices without an Ethernet header, such as tun and WireGuard.
var ErrNoEthernet = errors.New("has no Ethernet header, so Drover can send by it but not receive: " +
	"choose a network card, bond, bridge, VLAN, macvlan, veth or tap device")

// DirectorInterfaces returns the interfaces to attach to, with only Name and Index set. It uses the named interfaces,
// or else the interfaces in DROVER_INTERFACE (separated by commas or blanks), or else all that receive packets and
// have a global address.
//
// It fails on the first unknown name, or with ErrNoInterface if it finds none. If a named interface is not Ethernet, it
// returns ErrNoEthernet together with the other named interfaces.
func DirectorInterfaces(named []string) ([]Interface, error) {
	named = NamesOrDefault(named)
	if len(named) > 0 {
		return namedInterfaces(named)
	}

	links, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}

	devices := newDevices(links, nil)
	addresses, err := devices.Addresses()
	if err != nil {
		return nil, err
	}

	var chosen []Interface
	addressed := slices.Sorted(slices.Values(devices.Addressed(addresses)))
	for _, device := range links {
		a := device.Attrs()
		if _, found := slices.BinarySearch(addressed, a.Index); found {
			chosen = append(chosen, Interface{Name: a.Name, Index: a.Index})
		}
	}

	if len(chosen) == 0 {
		return nil, ErrNoInterface
	}

	return chosen, nil
}

// NamesOrDefault returns the given interface names or, if there are none, the names in the environment variable
// DROVER_INTERFACE.
func NamesOrDefault(named []string) []string {
	if len(named) > 0 {
		return named
	}
	return strings.FieldsFunc(os.Getenv("DROVER_INTERFACE"), func(r rune) bool {
		return r == ',' || r == ' ' || r == '\t' || r == '\n'
	})
}

// namedInterfaces looks up interfaces by name, ignoring duplicates.
func namedInterfaces(names []string) ([]Interface, error) {
	var found []Interface
	var unusable []string
	seen := map[int]bool{}
	for _, name := range names {
		device, err := netlink.LinkByName(name)
		var unknown netlink.LinkNotFoundError
		if errors.As(err, &unknown) {
			return nil, fmt.Errorf("interface %q does not exist", name)
		}
		if err != nil {
			return nil, fmt.Errorf("look up interface %q: %w", name, err)
		}

		index := device.Attrs().Index
		if device.Attrs().EncapType != "ether" && index != Loopback.Index {
			unusable = append(unusable, name)
			continue
		}

		if !seen[index] { // an alternative name may lead to the same one
			seen[index] = true
			found = append(found, Interface{Name: device.Attrs().Name, Index: index})
		}
	}

	if len(unusable) > 0 {
		return found, fmt.Errorf("interface %s %w", strings.Join(unusable, ", "), ErrNoEthernet)
	}

	return found, nil
}

// receivesPackets reports whether an interface can be the first to receive packets from clients and servers: it is up,
// and is not a port of a bridge or bond. Tunnels, VRRP macvlans and the loopback don't count, because their packets
// have already crossed another interface.
func receivesPackets(device netlink.Link, all []netlink.Link) bool {
	switch device.Type() {
	case "device", "veth", "bond", "team", "vlan", "tuntap":
	case "macvlan":
		if IsVirtualMAC(device.Attrs().HardwareAddr) {
			return false
		}
	case "bridge":
		if !hasPorts(device.Attrs().Index, all) {
			return false
		}
	default:
		return false
	}

	attrs := device.Attrs()
	if attrs.Flags&net.FlagUp == 0 || attrs.Flags&net.FlagLoopback != 0 || attrs.EncapType != "ether" {
		return false
	}

	return attrs.MasterIndex == 0 || isVRF(attrs.MasterIndex, all)
}

func hasPorts(index int, all []netlink.Link) bool {
	return slices.ContainsFunc(all, func(port netlink.Link) bool { return port.Attrs().MasterIndex == index })
}

// isVRF reports whether the device is a VRF. Unlike a bridge's ports, a VRF's members are interfaces in their own
// right.
func isVRF(index int, all []netlink.Link) bool {
	for _, device := range all {
		if device.Attrs().Index == index {
			return device.Type() == "vrf"
		}
	}
	return false
}

// IsVirtualMAC reports whether an address is a virtual router's (RFC 9568, Section 7.3).
func IsVirtualMAC(mac net.HardwareAddr) bool {
	const ipv4, ipv6 = 1, 2 // the fifth byte

	hasPrefix := len(mac) == 6 && slices.Equal(mac[:4], []byte{0, 0, 0x5e, 0})
	return hasPrefix && (mac[4] == ipv4 || mac[4] == ipv6)
}
