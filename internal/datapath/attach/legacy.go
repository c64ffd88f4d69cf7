package attach

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Versions without the TC hook ran XDP on every interface, in generic mode if necessary, and sent some packets through
// a veth pair. This file upgrades from those versions.
const (
	pairOuter = "drover0"
	pairAlias = "Drover: packets of this host"
)

// PairInner is the end of the pair on which this host's own clients arrived.
const PairInner = "drover1"

// Values in the map "meetings", in which versions without the TC hook recorded how each interface was attached.
const (
	legacyViaPair   = 1 // XDP left the interface's packets to a program at TC, which sent them to the pair
	legacyNativeXDP = 2 // the user asked for native mode
)

// legacyMode returns an interface's value in the old map "meetings", or 0. The first release had no such map.
func legacyMode(f pins.Folder, index int) (meeting uint32) {
	if m, err := ebpf.LoadPinnedMap(f.Pin("meetings"), nil); err == nil {
		defer m.Close()
		_ = m.Lookup(uint32(index), &meeting) // most interfaces have no entry
	}
	return meeting
}

func legacyIngress(f pins.Folder, i pins.Interface) pins.Anchor {
	return pins.Anchor{Pin: f.Pin("hook_ingress_" + strings.ReplaceAll(i.Name, ".", "%2e")), Name: "replay_fragments"}
}

// legacyHooks chooses hooks for the interfaces of a data path that predates the TC hook. An interface gets native
// XDP only if it already runs it.
func legacyHooks(f pins.Folder, devices *pins.Devices) (Hooks, error) {
	links, err := pins.Attached(f.Path())
	chosen := Hooks{}
	for _, i := range links {
		switch why := devices.Choose(i.Index); {
		case i.Index <= pins.Loopback.Index || !devices.HasEthernet(i.Index): // gone, or it never worked
		case i.Mode == pins.ModeNative && legacyMode(f, i.Index) == legacyNativeXDP:
			chosen[i.Index] = pins.AskedForXDP
		case i.Mode != pins.ModeNative && why.Hook() == pins.XDP:
			chosen[i.Index] = pins.WasGeneric
		default:
			chosen[i.Index] = why
		}
	}

	return chosen, err
}

// RunLegacy points all XDP links at the entry program of a version that predates the TC hook, and removes the hooks
// which that version does not know.
func RunLegacy(f pins.Folder, entry *ebpf.Program) error {
	links, err := f.Pins(pins.LinkPrefix, "hook_xdp_")
	for _, pin := range links {
		if index, _, _ := pins.LinkTarget(pin); index != 0 {
			err = errors.Join(err, pins.UpdateLink(pin, entry))
		}
	}

	return errors.Join(err, dropHooks(f))
}

// DetachLegacy removes an old version's hooks and its veth pair. It detaches the programs that feed the pair first,
// so that the pair drains before it is deleted.
func DetachLegacy(f pins.Folder) error {
	links, err := f.Pins("hook_ingress_", "hook_egress_", "hook_xdp_")
	onPair := func(pin string) bool {
		return strings.HasSuffix(pin, "_"+pairOuter) || strings.HasSuffix(pin, "_"+PairInner)
	}
	for _, pin := range slices.DeleteFunc(slices.Clone(links), onPair) {
		err = errors.Join(err, pins.DetachProgram(pin))
	}

	for _, name := range []string{"replay_fragments", "leave_by_interface", "leave_by_lo"} {
		err = errors.Join(err, pins.RemoveTCFilters(name, nil))
	}

	err = errors.Join(err, removePair())
	for _, pin := range links {
		err = errors.Join(err, pins.DetachProgram(pin))
	}

	return err
}

func removePair() error {
	device, err := netlink.LinkByName(pairOuter)
	if errors.As(err, &netlink.LinkNotFoundError{}) || err == nil && device.Attrs().Alias != pairAlias {
		return nil
	}
	if err == nil {
		for range 3 { // into the pair, through XDP, and out again
			pins.WaitForPrograms()
		}
		err = netlink.LinkDel(device)
	}

	if err != nil {
		return fmt.Errorf("remove %s: %w", pairOuter, err)
	}

	return nil
}
