package announce

import (
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// Announce implements Kernel: it sends one gratuitous ARP or neighbour advertisement for an address, without blocking.
func (h *Host) Announce(a Address) error {
	if err := h.announce(&a); err != nil {
		return fmt.Errorf("announce %s on %s: %w", a.Prefix.Addr(), a.Device, err)
	}
	return nil
}

func (h *Host) announce(a *Address) error {
	link, err := h.link(a.Device)
	if err != nil {
		return err
	}

	mac := link.Attrs().HardwareAddr
	addr := a.Prefix.Addr()

	if len(mac) != len(broadcast) {
		return nil // not Ethernet, so no neighbour has a MAC to update
	}
	if addr.Is4() {
		return h.send(link.Attrs().Index, garp(mac, addr))
	}

	// Neighbours drop a router from their default router list if its advertisement lacks the router
	// flag (RFC 4861, Section 7.2.5).
	forwarding, err := sysctl.Get("net/ipv6/conf/" + link.Attrs().Name + "/forwarding")
	if err != nil {
		return err
	}

	return h.send(link.Attrs().Index, unsolicitedNA(mac, addr, forwarding != "0"))
}

// send sends an Ethernet frame. All interfaces share one socket, because closing one takes the
// kernel about 15 ms. It is bound to no protocol, and so receives nothing.
func (h *Host) send(index int, frame []byte) error {
	if h.frames == 0 {
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("open a packet socket: %w", err)
		}

		// A stuck interface holds on to its frames, and must not use up the buffer of all. The default works too.
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, 8<<20)
		h.frames = fd
	}

	to := &unix.SockaddrLinklayer{Ifindex: index, Protocol: binary.NativeEndian.Uint16(frame[12:])} // the EtherType, in network byte order
	err := unix.Sendto(h.frames, frame, unix.MSG_DONTWAIT, to)
	if errors.Is(err, unix.EAGAIN) {
		return errQueueFull
	}

	return err
}
