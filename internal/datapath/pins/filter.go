package pins

import (
	"errors"
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// filterPriority is the preferred priority of our TC filters; tc(8) shows it as 208. It is also the first handle that
// we try, because other tools replace handle 1 without checking.
const filterPriority = 0xd0

// ErrIngressQdisc says that an interface has the qdisc "ingress", which takes the place of clsact
// and has no egress side.
var ErrIngressQdisc = errors.New(`its qdisc "ingress" has no egress hook: replace it with clsact`)

// AddTCFilter attaches a TC program as a clsact filter, like "tc qdisc add dev IF clsact; tc filter add dev IF egress
// bpf da". It replaces an existing filter of the same name, and never any other filter.
func AddTCFilter(h TCHook) error { return addFilter(h, unix.ETH_P_ALL) }

func addFilter(h TCHook, protocol uint16) error {
	present, err := listFilters(h.To.Index, h.parent())
	if err != nil {
		return err
	}
	filter := &netlink.BpfFilter{
		FilterAttrs: netlink.FilterAttrs{
			LinkIndex: h.To.Index,
			Parent:    h.parent(),
			Handle:    filterPriority,
			Protocol:  protocol,
		},
		Fd:           h.Program.FD(),
		Name:         h.Name,
		DirectAction: true,
	}
	for _, f := range present {
		if filterName(f) == h.Name {
			filter.Priority = f.Attrs().Priority
			filter.Handle = f.Attrs().Handle
			return netlink.FilterReplace(filter)
		}
	}

	if err := ensureClsact(h); err != nil {
		return err
	}
	filter.Priority = h.choosePriority(present)
	for range 64 {
		err = netlink.FilterAdd(filter)
		switch {
		case errors.Is(err, unix.EEXIST):
			filter.Handle++
		case errors.Is(err, unix.EINVAL): // the priority belongs to another kind of filter, or another protocol
			filter.Priority++
		default:
			return err
		}
	}
	return err
}

// choosePriority picks the priority for a new filter, given the present filters in the order in which they run.
// Priority 1 may be shared: the newest filter runs first.
func (h TCHook) choosePriority(present []netlink.Filter) uint16 {
	for _, f := range present {
		if filterName(f) == h.After.Name {
			return f.Attrs().Priority + 1
		}
	}

	if h.First && len(present) > 0 {
		return max(1, min(filterPriority, present[0].Attrs().Priority-1))
	}

	priority := uint16(filterPriority)
	for _, f := range present {
		if f.Attrs().Priority == priority {
			priority++
		}
	}

	return priority
}

func (h TCHook) parent() uint32 {
	if h.Ingress {
		return netlink.HANDLE_MIN_INGRESS
	}
	return netlink.HANDLE_MIN_EGRESS
}

func byIndex(index int) netlink.Link {
	return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: index}}
}

func ensureClsact(h TCHook) error {
	err := netlink.QdiscAdd(&netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{
		LinkIndex: h.To.Index,
		Parent:    netlink.HANDLE_CLSACT,
		Handle:    netlink.MakeHandle(0xffff, 0),
	}})
	if err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add clsact: %w", err)
	}
	if err == nil || h.Ingress {
		return nil
	}

	// The qdisc "ingress" would accept an egress filter, and run it at ingress.
	ingress, err := hasIngressQdisc(h.To.Index)
	if ingress {
		return ErrIngressQdisc
	}

	return err
}

func hasIngressQdisc(index int) (bool, error) {
	qdiscs, err := listQdiscs(byIndex(index))
	return slices.ContainsFunc(qdiscs, func(q netlink.Qdisc) bool { return q.Type() == "ingress" }), err
}

// listQdiscs returns the qdiscs of a device, or of all devices if that is nil.
func listQdiscs(device netlink.Link) ([]netlink.Qdisc, error) {
	return rtnl.Retry(func() ([]netlink.Qdisc, error) { return netlink.QdiscList(device) })
}

// listFilters returns the filters on one side of an interface, in the order in which they run.
func listFilters(index int, parent uint32) ([]netlink.Filter, error) {
	filters, err := rtnl.Retry(func() ([]netlink.Filter, error) { return netlink.FilterList(byIndex(index), parent) })
	if err != nil {
		return nil, fmt.Errorf("list the filters of interface %d: %w", index, err)
	}
	return slices.DeleteFunc(filters, func(f netlink.Filter) bool { return f.Attrs().Handle == 0 }), nil // handle 0 is a list's head, not a filter
}

func filterName(f netlink.Filter) string {
	if bpf, ok := f.(*netlink.BpfFilter); ok && bpf.Name != "" {
		return bpf.Name
	}
	return f.Type() + " filter"
}

// RemoveTCFilters removes the filters with the given name from all interfaces, except those whose
// indexes are in the set "but". It also removes a clsact qdisc that this leaves unused.
func RemoveTCFilters(name string, but map[int]bool) error {
	qdiscs, err := listQdiscs(nil)
	if err != nil {
		return fmt.Errorf("list the queueing disciplines: %w", err)
	}

	for _, qdisc := range qdiscs {
		index := qdisc.Attrs().LinkIndex
		if qdisc.Attrs().Parent != netlink.HANDLE_CLSACT || but[index] {
			continue
		}

		if err := removeFilter(name, qdisc); err != nil {
			return fmt.Errorf("remove the filter %s from interface %d: %w", name, index, err)
		}
	}

	return nil
}

func removeFilter(name string, qdisc netlink.Qdisc) error {
	var removed, others bool
	for _, parent := range []uint32{netlink.HANDLE_MIN_INGRESS, netlink.HANDLE_MIN_EGRESS} {
		filters, err := listFilters(qdisc.Attrs().LinkIndex, parent)
		if err != nil {
			return err
		}

		for _, filter := range filters {
			if filterName(filter) != name {
				others = true
				continue
			}

			if err := netlink.FilterDel(filter); err != nil {
				return err
			}

			removed = true
		}
	}

	if !removed || others || qdisc.Type() != "clsact" {
		return nil
	}

	return netlink.QdiscDel(qdisc)
}
