package realserver

import (
	"errors"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
)

// clampedOn returns the interfaces that have the MSS clamping program, through TCX or clsact.
func clampedOn(t *testing.T) []string {
	t.Helper()

	devices, err := netlink.LinkList()
	must.NoError(t, err)

	var names []string
	for _, device := range devices {
		result, err := link.QueryPrograms(link.QueryOptions{Target: device.Attrs().Index, Attach: ebpf.AttachTCXEgress})
		if err == nil && len(result.Programs) > 0 {
			names = append(names, device.Attrs().Name)
		}

		filters, err := netlink.FilterList(device, netlink.HANDLE_MIN_EGRESS)
		if err == nil && len(filters) > 0 {
			names = append(names, device.Attrs().Name)
		}
	}

	return names
}

// TestFilter attaches and removes a TC filter, as kernels before 6.6 require. Another program's filter stays, and
// keeps the clsact qdisc in place.
func TestFilter(t *testing.T) {
	inNewNamespace(t)
	device := addLink(t, "eth0")

	r := newRig(t)
	index := device.Attrs().Index
	for range 2 {
		must.NoError(t, pins.AddTCFilter(r.clampFilter(index)))
		check(t, "clamped interfaces", []string{"eth0"}, clampedOn(t))
	}

	foreign := &netlink.BpfFilter{
		FilterAttrs: netlink.FilterAttrs{LinkIndex: index, Parent: netlink.HANDLE_MIN_INGRESS, Handle: 1, Priority: 1, Protocol: 3},
		Fd:          r.objects.DroverClamp.FD(), Name: "another", DirectAction: true,
	}

	must.NoError(t, netlink.FilterAdd(foreign))

	for _, qdiscs := range []int{1, 0} {
		must.NoError(t, pins.RemoveTCFilters(clampAtTC.hook.Name, nil))
		check(t, "clamped interfaces", []string(nil), clampedOn(t))
		check(t, "clsact", qdiscs, clsacts(t))
		if qdiscs == 1 {
			must.NoError(t, errors.Join(netlink.FilterDel(foreign), pins.AddTCFilter(r.clampFilter(index))))
		}
	}
}

func clsacts(t *testing.T) int {
	t.Helper()

	qdiscs, err := netlink.QdiscList(nil)
	must.NoError(t, err)

	n := 0
	for _, qdisc := range qdiscs {
		if qdisc.Type() == "clsact" {
			n++
		}
	}

	return n
}

func (r *rig) clampFilter(index int) pins.TCHook {
	return pins.TCHook{Program: r.objects.DroverClamp, Name: clampAtTC.hook.Name, To: pins.Interface{Index: index}}
}
