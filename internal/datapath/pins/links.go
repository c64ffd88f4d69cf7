package pins

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
)

// LinkPrefix is the name prefix of pinned XDP links. The interface's name follows, without dots.
const LinkPrefix = "link_"

// HookPrefix is the name prefix of pinned links at hooks other than XDP.
const HookPrefix = "hook_"

// The modes of an attached program.
const (
	ModeNative  = "native"
	ModeGeneric = "generic"
)

// LinkName returns the name of an interface's pinned link. It escapes dots as %2e, because a BPF file system refuses
// them. Interface names contain no percent sign, which the kernel would treat as a template.
func LinkName(ifname string) string {
	return LinkPrefix + strings.ReplaceAll(ifname, ".", "%2e")
}

// interfaceOfLink returns the interface name in a pinned link's name. It is the inverse of LinkName.
func interfaceOfLink(name string) string {
	return strings.ReplaceAll(strings.TrimPrefix(name, LinkPrefix), "%2e", ".")
}

// XDPInterfaces returns the interfaces that have a pinned XDP link, in the order of their names.
func (f Folder) XDPInterfaces() ([]Interface, error) {
	attached, err := Attached(f.Path())
	all := slices.SortedFunc(maps.Values(attached), func(a, b Interface) int { return strings.Compare(a.Name, b.Name) })
	return slices.DeleteFunc(all, func(i Interface) bool { return i.Index == 0 }), err
}

// attachmentOf returns the interface of a pinned XDP link. If the interface is gone, the result has index 0
// and no mode.
func attachmentOf(pin string) (Interface, error) {
	index, _, err := LinkTarget(pin)
	if err != nil {
		return Interface{}, err
	}

	a := Interface{Name: interfaceOfLink(filepath.Base(pin)), Index: index}
	if index == 0 {
		return a, nil
	}

	device, err := netlink.LinkByIndex(index)
	switch {
	case isGone(err):
		a.Index = 0
	case err != nil:
		return a, fmt.Errorf("look up interface %d (%s): %w", index, a.Name, err)
	default:
		a.Name = device.Attrs().Name // it may have been renamed
		a.Mode = XDPMode(device)
		a.Hook = XDP
	}

	return a, nil
}

// XDPMode returns the mode in which an interface runs its XDP program, or "" if it has none.
func XDPMode(device netlink.Link) string {
	xdp := device.Attrs().Xdp
	switch {
	case xdp == nil || !xdp.Attached:
		return ""
	case xdp.AttachMode == nlXDPAttachedGeneric:
		return ModeGeneric
	}

	return ModeNative
}

// nlXDPAttachedGeneric is XDP_ATTACHED_SKB of linux/if_link.h.
const nlXDPAttachedGeneric = 2

// LinkPins returns the paths of the pinned XDP links.
func (f Folder) LinkPins() ([]string, error) { return f.Pins(LinkPrefix) }

// Pins returns the paths of the pins whose names begin with one of the prefixes.
func (f Folder) Pins(prefixes ...string) ([]string, error) {
	entries, err := os.ReadDir(f.Path())
	if err != nil {
		return nil, fmt.Errorf("list the pins: %w", err)
	}

	var paths []string
	for _, entry := range entries {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(entry.Name(), prefix) }) {
			paths = append(paths, f.Pin(entry.Name()))
		}
	}

	return paths, nil
}

// Attached returns the interface that each pinned XDP link in a folder is attached to, keyed by the pin's path.
func Attached(folder string) (map[string]Interface, error) {
	pins, err := filepath.Glob(filepath.Join(folder, LinkPrefix+"*"))
	if err != nil {
		return nil, err
	}

	attached := map[string]Interface{}
	for _, pin := range pins {
		a, err := attachmentOf(pin)
		if err != nil {
			return nil, err
		}
		attached[pin] = a
	}

	return attached, nil
}
