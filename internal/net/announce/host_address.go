package announce

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// Add implements Kernel. If the existing addresses can't be listed, it tries to add every address, and the kernel
// refuses the duplicates.
func (h *Host) Add(all []Lease) []Result {
	there, err := listAddresses()
	if err != nil {
		there = nil
	}

	results := make([]Result, len(all))
	var requests []request
	var owners []int // the index in all of each request
	promoted := map[string]bool{}
	own := ownIPv6(there)
	for i, a := range all {
		a.deprecateBeside(own)
		more, err := h.prepareAdd(&a, there, promoted)
		results[i].Err = err

		for range more {
			owners = append(owners, i)
		}

		requests = append(requests, more...)
	}

	for j, err := range execute(requests) {
		r := &results[owners[j]]
		switch adding := requests[j].kind == unix.RTM_NEWADDR; {
		case err == nil:
			r.Changed = adding
		case adding && !errors.Is(err, unix.EEXIST), !adding && !isGone(err):
			r.Err = err
		}
	}

	var added []addressID
	for j, r := range requests {
		if r.kind == unix.RTM_NEWADDR && results[owners[j]].Changed {
			added = append(added, parseEntry(r.body).addressID)
		}
	}

	if len(added) > 0 {
		writeMarks(added)
	}

	for i, r := range results {
		if r.Err != nil {
			results[i].Err = fmt.Errorf("add %s to %s: %w", all[i].Prefix, all[i].Device, r.Err)
		} else {
			results[i].NewMAC = h.noteMAC(&all[i].Address)
		}
	}

	return results
}

// prepareAdd returns the netlink requests that add an address, or none if the address already exists.
func (h *Host) prepareAdd(a *Lease, there map[addressID]entry, promoted map[string]bool) (requests []request, err error) {
	link, err := h.link(a.Device)
	if err != nil {
		return nil, err
	}

	index := link.Attrs().Index
	e, exists := there[a.id(index)]
	h.noteOrigin(&a.Address, exists && !e.marked)

	if exists {
		return nil, nil
	}

	// A VIP that expires must not take the rest of its subnet with it. The setting is never
	// restored, because it matters most once this process is dead; systemd sets it by default.
	if a.Lifetime > 0 && a.Prefix.Addr().Is4() && !a.Prefix.IsSingleIP() && !promoted[a.Device] {
		if _, err := promoteSecondaries(link.Attrs().Name); err != nil {
			return nil, err
		}
		promoted[a.Device] = true
	}

	var flags uint32
	if base := h.bases[a.Device]; base != "" {
		if requests, flags, err = h.yieldParent(base, a.Prefix.Addr(), there); err != nil {
			return nil, err
		}
		if a.Static && link.Type() == "ipvlan" { // the address of use_ipvlan may be the host's own, which the parent must keep
			requests = nil
		}
	}

	if a.Metric > 0 {
		flags &^= unix.IFA_F_NOPREFIXROUTE
	}

	return append(requests, request{unix.RTM_NEWADDR, unix.NLM_F_CREATE | unix.NLM_F_EXCL, a.message(index, flags)}), nil
}

// yieldParent returns the netlink requests that delete addr from a VMAC's parent interface, which
// would otherwise answer for addr with its own MAC. It also returns the flags for adding addr to
// the VMAC: IFA_F_NOPREFIXROUTE if the parent has an address in the same subnet, because a second
// route to that subnet would send this host's own packets through the VMAC.
func (h *Host) yieldParent(base string, addr netip.Addr, there map[addressID]entry) (requests []request, flags uint32, err error) {
	parent, err := h.link(base)
	if err == nil && there == nil {
		err = errors.New("its addresses can't be listed")
	}
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", base, err)
	}

	index := parent.Attrs().Index
	for id := range there {
		switch {
		case id.index != index:
		case id.local == addr:
			requests = append(requests, id.deletion())
		case netip.PrefixFrom(id.local, id.bits).Contains(addr):
			flags = unix.IFA_F_NOPREFIXROUTE
		}
	}

	return requests, flags, nil
}

// Delete implements Kernel. It does not list the addresses first, so a failed listing can't keep a BACKUP from giving
// up its VIPs.
func (h *Host) Delete(all []Address) []Result {
	results := make([]Result, len(all))
	var ids []addressID
	var owners []int
	devices := map[string]bool{}
	for i, a := range all {
		hostsOwn := h.hostsOwn[a]
		delete(h.hostsOwn, a)
		delete(h.macs, a)

		if hostsOwn {
			continue
		}

		link, err := h.link(a.Device)
		if err == nil {
			ids = append(ids, a.id(link.Attrs().Index))
			owners = append(owners, i)
			name := link.Attrs().Name
			devices[name] = devices[name] || a.Prefix.Addr().Is4() && ids[len(ids)-1].bits < 32
		} else if !errors.Is(err, errNoInterface) {
			results[i].Err = fmt.Errorf("delete %s from %s: %w", a.Prefix, a.Device, err)
		}
	}

	for j, err := range deleteAddresses(ids, devices) {
		i := owners[j]
		results[i].Changed = err == nil
		if err != nil && !isGone(err) {
			results[i].Err = fmt.Errorf("delete %s from %s: %w", all[i].Prefix, all[i].Device, err)
		}
	}

	return results
}

// deleteAddresses deletes addresses, and returns the kernel's result for each. During the call it turns on
// promote_secondaries for the interfaces set in promote: by default, deleting the first address of a subnet also
// deletes the subnet's other addresses, even if they are not ours.
func deleteAddresses(ids []addressID, promote map[string]bool) []error {
	for device, needed := range promote {
		if !needed {
			continue
		}
		if changed, _ := promoteSecondaries(device); changed { // if that fails, the addresses must go all the same
			defer sysctl.Set(ipv4Setting(device, "promote_secondaries"), "0") //nolint:errcheck // a write has just succeeded
		}
	}

	requests := make([]request, len(ids))
	for i, id := range ids {
		requests[i] = id.deletion()
	}

	if len(ids) > 0 {
		defer writeMarks(nil)
	}

	results := execute(requests)
	deleteHostRoutes(ids, results)

	return results
}

// deleteHostRoutes deletes the routes of the IPv6 /128 addresses that were deleted. Some kernels leave the route of an
// address with a lifetime to their garbage collector. A larger subnet's route stays, because other addresses may share it.
func deleteHostRoutes(ids []addressID, results []error) {
	var requests []request
	for i, id := range ids {
		if results[i] == nil && id.bits == 128 {
			requests = append(requests, id.routeDeletion())
		}
	}

	execute(requests) // a route may be gone already, and otherwise expires
}

func promoteSecondaries(device string) (changed bool, err error) {
	return ensureSetting(ipv4Setting(device, "promote_secondaries"), "1")
}

// ensureSetting writes a sysctl if it has another value.
func ensureSetting(name, value string) (changed bool, err error) {
	if was, err := sysctl.Get(name); err != nil || was == value {
		return false, err
	}
	err = sysctl.Set(name, value)
	return err == nil, err
}

// Renew implements Kernel. It skips missing addresses, and permanent ones, which another program must have added. If
// listing the addresses fails partway, it still renews the addresses that were listed, because they would otherwise
// expire.
func (h *Host) Renew(all []Lease) error {
	there, err := listAddresses()
	failed := []error{err}
	var requests []request
	var renewed []Lease
	own := ownIPv6(there)
	for _, a := range all {
		a.deprecateBeside(own)

		link, err := h.link(a.Device)
		if err != nil {
			if !errors.Is(err, errNoInterface) { // else its addresses are gone too
				failed = append(failed, fmt.Errorf("renew %s on %s: %w", a.Prefix, a.Device, err))
			}
			continue
		}

		index := link.Attrs().Index
		if e, exists := there[a.id(index)]; exists && !e.permanent() {
			requests = append(requests, request{unix.RTM_NEWADDR, unix.NLM_F_REPLACE, a.message(index, e.flags&unix.IFA_F_NOPREFIXROUTE)})
			renewed = append(renewed, a)
		}
	}

	for i, err := range execute(requests) {
		if err != nil && !isGone(err) {
			failed = append(failed, fmt.Errorf("renew %s on %s: %w", renewed[i].Prefix, renewed[i].Device, err))
		}
	}

	return errors.Join(failed...)
}
