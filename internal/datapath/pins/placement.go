package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// A Placement says where a TC hook runs among the other programs and filters of its interface.
type Placement struct {
	Attached      bool
	Before, After []string // names, in the order in which they run
}

// FindTC asks the kernel whether a hook is attached, and what runs before and after it. h.Program may be nil. TCX
// programs run before the filters of clsact.
func FindTC(h TCHook, pin string) (Placement, error) {
	var place Placement
	_, ours, err := LinkTarget(pin)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return place, err
	}

	found, err := link.QueryPrograms(link.QueryOptions{Target: h.To.Index, Attach: h.attachType()})
	switch {
	case errors.Is(err, unix.EINVAL), errors.Is(err, ebpf.ErrNotSupported): // no TCX

	case errors.Is(err, unix.ENODEV):
		return place, nil

	case err != nil:
		return place, fmt.Errorf("list the programs of %s: %w", h.To.Name, err)

	default:
		for _, p := range found.Programs {
			if uint32(p.ID) == ours {
				place.Attached = true
			} else {
				place.add(programName(uint32(p.ID)))
			}
		}
	}

	filters, err := listFilters(h.To.Index, h.parent())
	for _, f := range filters {
		if name := filterName(f); name == h.Name {
			place.Attached = true
		} else {
			place.add(name)
		}
	}

	place.Before = slices.Compact(place.Before)
	place.After = slices.Compact(place.After)
	return place, err
}

// HasTC reports whether a hook is attached, at less cost than FindTC. It also returns true for an
// egress hook that can't be attached, because the kernel lacks TCX and the interface has the qdisc
// "ingress" (see ErrIngressQdisc).
func HasTC(h TCHook, pin string) (bool, error) {
	if index, _, err := LinkTarget(pin); !errors.Is(err, fs.ErrNotExist) {
		return index == h.To.Index, err
	}

	filters, err := listFilters(h.To.Index, h.parent())
	found := slices.ContainsFunc(filters, func(f netlink.Filter) bool { return filterName(f) == h.Name })
	if found || err != nil || h.Ingress {
		return found, err
	}

	if _, err := link.QueryPrograms(link.QueryOptions{Target: h.To.Index, Attach: h.attachType()}); err == nil {
		return false, nil // TCX needs no qdisc
	}

	return hasIngressQdisc(h.To.Index)
}

func (p *Placement) add(name string) {
	if p.Attached {
		p.After = append(p.After, name)
	} else {
		p.Before = append(p.Before, name)
	}
}

// XDPProgram names the XDP program of a device, or returns "".
func XDPProgram(device netlink.Link) string {
	if XDPMode(device) == "" {
		return ""
	}
	return programName(device.Attrs().Xdp.ProgId)
}

// programName returns a BPF program's name, or "program ID" if it can't be opened, which needs CAP_SYS_ADMIN.
func programName(id uint32) string {
	if program, err := ebpf.NewProgramFromID(ebpf.ProgramID(id)); err == nil {
		defer program.Close()
		if info, err := program.Info(); err == nil && info.Name != "" {
			return info.Name
		}
	}

	return fmt.Sprintf("program %d", id)
}
