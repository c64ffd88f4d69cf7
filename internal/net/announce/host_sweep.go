package announce

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// Sweep implements Kernel: it removes the routes, rules, addresses and VMACs that an earlier
// director has left, except the listed addresses and VMACs. It returns the expiring addresses that
// are not marked as Drover's, with their remaining lifetimes.
func (h *Host) Sweep(addresses []Lease, vmacs []VMAC) (expiring map[netip.Addr]time.Duration, err error) {
	links, err := rtnl.Links()
	if err == nil {
		names := map[int]string{}
		for _, l := range links {
			names[l.Attrs().Index] = l.Attrs().Name
		}
		expiring, err = h.sweepAddresses(addresses, names)
		err = errors.Join(err, h.sweepVMACs(vmacs, links, names), sweepRoutes(unix.AF_INET), sweepRoutes(unix.AF_INET6))
	}

	if err != nil {
		return expiring, fmt.Errorf("remove what an earlier director has left: %w", err)
	}

	return expiring, nil
}

func (h *Host) sweepAddresses(keep []Lease, names map[int]string) (expiring map[netip.Addr]time.Duration, err error) {
	there, err := listAddresses()
	if err != nil {
		return nil, err
	}

	indexes := map[string]int{}
	for index, name := range names {
		indexes[name] = index
	}

	wanted := map[addressID]bool{} // and whether it is to be permanent
	for _, a := range keep {
		wanted[a.id(indexes[h.realName(a.Device)])] = a.Lifetime == 0
	}

	expiring = map[netip.Addr]time.Duration{}
	var ids []addressID
	devices := map[string]bool{}
	for id, e := range there {
		switch permanent, isWanted := wanted[id]; {
		case e.marked && (!isWanted || permanent != (e.valid == forever*time.Second)):
			ids = append(ids, id)
			devices[names[id.index]] = true
		case !e.marked && !e.permanent():
			expiring[id.local] = e.valid
		}
	}

	return expiring, firstFailure(deleteAddresses(ids, devices))
}

func (h *Host) sweepVMACs(keep []VMAC, links []netlink.Link, names map[int]string) error {
	wanted := map[string]bool{}
	for _, v := range keep {
		wanted[v.Name] = true
	}

	var left []VMAC
	for _, l := range links {
		switch a := l.Attrs(); {
		case !strings.HasPrefix(a.Alias, aliasMark) || wanted[a.Name]:
		case isVMAC(l):
			left = append(left, VMAC{Name: a.Name, Base: names[a.ParentIndex], MAC: [6]byte(a.HardwareAddr)})
		case l.Type() == "ipvlan" && a.Alias == aliasMark:
			left = append(left, VMAC{Name: a.Name, Base: names[a.ParentIndex], IPVLAN: "bridge"})
		}
	}

	var failed []error
	for _, r := range h.deleteVMACs(left) {
		failed = append(failed, r.Err)
	}

	return errors.Join(append(failed, h.restoreParents(h.withRealBases(keep)))...)
}

// sweepRoutes deletes the routes and rules of one address family that carry Drover's protocol number. Like "ip route
// flush", it dumps them, and sends each dumped message back to the kernel as a delete request.
func sweepRoutes(family int) error {
	const protocolAt = 5 // rtm_protocol in struct rtmsg
	routes, err := dump(unix.RTM_GETROUTE, family, unix.SizeofRtMsg, func(m []byte) bool {
		if m[protocolAt] == ownProtocol {
			return true
		}

		// IPv6 lists routes that differ only in their gateways as one, with the protocol of the first. The kernel
		// then deletes only the routes with the protocol of the request.
		attributes := m[unix.SizeofRtMsg:]
		multipath := family == unix.AF_INET6 && attribute(attributes, unix.RTA_MULTIPATH) != nil
		return multipath && attribute(attributes, rtaNexthopID) == nil
	})
	if err != nil {
		return fmt.Errorf("list the routes: %w", err)
	}

	rules, err := dump(unix.RTM_GETRULE, family, unix.SizeofRtMsg, func(m []byte) bool {
		return bytes.Equal(attribute(m[unix.SizeofRtMsg:], unix.FRA_PROTOCOL), []byte{ownProtocol})
	})
	if err != nil && !errors.Is(err, unix.EAFNOSUPPORT) && !errors.Is(err, unix.EOPNOTSUPP) { // a kernel without rules has none of ours
		return fmt.Errorf("list the rules: %w", err)
	}

	var requests []request
	for _, m := range rules {
		requests = append(requests, request{unix.RTM_DELRULE, 0, m})
	}

	for _, m := range routes {
		m[protocolAt] = ownProtocol
		requests = append(requests, request{unix.RTM_DELROUTE, 0, m})
	}

	return firstFailure(execute(requests))
}

const rtaNexthopID = 30 // RTA_NH_ID

// firstFailure returns the first error among the results of deletions. It ignores errors that mean that the object was
// already gone.
func firstFailure(answers []error) error {
	for _, err := range answers {
		if err != nil && !isGone(err) {
			return err
		}
	}
	return nil
}
