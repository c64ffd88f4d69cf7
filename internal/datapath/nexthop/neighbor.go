package nexthop

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// neighborProtocol tags the neighbour entries that Drover manages (NDA_PROTOCOL in linux/neighbour.h; ip shows "proto
// 178"). Such numbers identify routing daemons, and linux/rtnetlink.h does not assign this one.
const neighborProtocol = 178

// nextHop is the neighbour that packets for a server are handed to: the server, or a gateway.
type nextHop struct {
	addr netip.Addr
	link int // interface index
}

// neighbor is an entry of the kernel's neighbour table.
type neighbor struct {
	state    uint16 // unix.NUD_*
	flags    uint8  // NTF_*
	flagsExt uint32 // NTF_EXT_*
	protocol uint8  // who made it
}

func (n neighbor) managed() bool { return n.flagsExt&netlink.NTF_EXT_MANAGED != 0 }

// exemptFromGC reports whether the kernel's garbage collector spares the entry. On a host with over 128 neighbours it
// removes even a managed one, once its probes have failed.
func (n neighbor) exemptFromGC() bool { return n.flags&unix.NTF_EXT_LEARNED != 0 }

// keepNeighbor makes the kernel resolve the next hop towards a real server now and keep probing it, even without
// traffic or a Drover process (NTF_EXT_MANAGED, Linux 5.16). It is safe to call again, for example after a link flap
// has erased the entry.
//
// It leaves permanent entries alone, and does nothing for a server on this host or behind a device without neighbours,
// such as a tunnel. It fails if there is no route to the server.
func (r *routes) keepNeighbor(rip netip.Addr) error {
	hop, err := r.nextHopTo(rip)
	if err != nil || hop == nil {
		return err
	}

	entry, err := r.readNeighbor(*hop)
	if err != nil {
		return err
	}

	const fixed = unix.NUD_PERMANENT | unix.NUD_NOARP
	if entry != nil {
		alreadyManaged := entry.managed() && (entry.exemptFromGC() || entry.protocol != neighborProtocol)
		if entry.state&fixed != 0 || alreadyManaged {
			return nil
		}
	}

	// For an existing entry, the kernel changes only the flags and keeps the state and address.
	managed := neighbor{flags: unix.NTF_EXT_LEARNED, flagsExt: netlink.NTF_EXT_MANAGED}
	if err := r.writeNeighbor(*hop, managed, unix.NLM_F_CREATE); err != nil {
		return fmt.Errorf("keep the neighbour %s of %s: %w", hop.addr, rip, err)
	}

	return nil
}

// forgetNeighbor stops the kernel from keeping a deleted real server's next hop resolved. It leaves the neighbour entry
// alone if Drover does not manage it, or if the next hop is still needed.
func (r *routes) forgetNeighbor(rip netip.Addr, needed map[nextHop]bool) error {
	hop, err := r.nextHopTo(rip)
	if err != nil || hop == nil || needed[*hop] {
		return err
	}

	entry, err := r.readNeighbor(*hop)
	if err != nil || entry == nil || !entry.managed() || entry.protocol != neighborProtocol {
		return err
	}

	err = r.writeNeighbor(*hop, neighbor{}, 0)
	if err != nil && !errors.Is(err, unix.ENOENT) { // collected meanwhile
		return fmt.Errorf("forget the neighbour %s of %s: %w", hop.addr, rip, err)
	}

	return nil
}

// nextHops returns the neighbours through which the servers are reached.
func (r *routes) nextHops(servers ...netip.Addr) map[nextHop]bool {
	_ = r.fetch(servers) // a server without a route needs no neighbour

	hops := map[nextHop]bool{}
	for _, server := range servers {
		if hop, _ := r.nextHopTo(server); hop != nil {
			hops[*hop] = true
		}
	}

	return hops
}

// readNeighbor returns the neighbour table's entry for hop, or nil if there is none.
func (r *routes) readNeighbor(hop nextHop) (*neighbor, error) {
	if err := r.open(); err != nil {
		return nil, err
	}

	request := nl.NewNetlinkRequest(unix.RTM_GETNEIGH, 0)
	addNeighborKey(request, hop, 0)

	message, err := r.kernel.queryOne(request)
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the neighbour %s: %w", hop.addr, err)
	}

	return parseNeighbor(message)
}

// parseNeighbor reads a struct ndmsg of 12 bytes (state at offset 8, flags at 10) and its attributes, in the
// machine's byte order.
func parseNeighbor(message []byte) (*neighbor, error) {
	if len(message) < unix.SizeofNdMsg {
		return nil, fmt.Errorf("neighbour message of %d bytes", len(message))
	}

	attributes, err := nl.ParseRouteAttr(message[unix.SizeofNdMsg:])
	if err != nil {
		return nil, fmt.Errorf("parse a neighbour message: %w", err)
	}

	entry := &neighbor{state: binary.NativeEndian.Uint16(message[8:]), flags: message[10]}
	for _, attribute := range attributes {
		switch value := attribute.Value; {
		case attribute.Attr.Type == netlink.NDA_FLAGS_EXT && len(value) >= 4:
			entry.flagsExt = binary.NativeEndian.Uint32(value)
		case attribute.Attr.Type == netlink.NDA_PROTOCOL && len(value) >= 1:
			entry.protocol = value[0]
		}
	}

	return entry, nil
}

// writeNeighbor sets the flags of a neighbour entry, marks it as Drover's, and asks the kernel to resolve it
// (NTF_USE).
func (r *routes) writeNeighbor(hop nextHop, entry neighbor, flags int) error {
	request := nl.NewNetlinkRequest(unix.RTM_NEWNEIGH, unix.NLM_F_ACK|flags)
	addNeighborKey(request, hop, netlink.NTF_USE|entry.flags)
	request.AddData(nl.NewRtAttr(netlink.NDA_PROTOCOL, []byte{neighborProtocol}))
	request.AddData(nl.NewRtAttr(netlink.NDA_FLAGS_EXT, nl.Uint32Attr(entry.flagsExt)))
	_, err := r.kernel.queryOne(request)
	return err
}

// addNeighborKey appends a struct ndmsg with state NUD_NONE, and the neighbour's address, to the request.
func addNeighborKey(request *nl.NetlinkRequest, hop nextHop, flags uint8) {
	family := uint8(unix.AF_INET6)
	if hop.addr.Is4() {
		family = unix.AF_INET
	}
	request.AddData(&netlink.Ndmsg{Family: family, Index: uint32(hop.link), Flags: flags})
	request.AddData(nl.NewRtAttr(unix.NDA_DST, hop.addr.AsSlice()))
}
