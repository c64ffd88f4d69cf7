package examine

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

const (
	// listenTime is long enough for three adverts at the usual interval, and for one at 3 s.
	listenTime = 3200 * time.Millisecond
	maxAdverts = 100_000
	protocolAH = 51
)

// A capturedAdvert is a VRRP advert that has passed one of the host's interfaces.
type capturedAdvert struct {
	vrrp.Datagram
	advert   *vrrp.Advert
	index    int // of the interface
	outgoing bool
}

// advertFilter is a classic socket filter, as tcpdump uses, which every kernel has. It passes VRRP, also inside AH. It
// drops tagged frames, which appear again on their VLAN's interface.
var advertFilter = []bpf.Instruction{
	bpf.LoadExtension{Num: bpf.ExtVLANTagPresent},
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: 0, SkipTrue: 11},
	bpf.LoadExtension{Num: bpf.ExtProto},
	bpf.JumpIf{Val: unix.ETH_P_IPV6, SkipTrue: 6},
	bpf.JumpIf{Val: unix.ETH_P_IP, SkipFalse: 8},
	bpf.LoadAbsolute{Off: 9, Size: 1}, // IPv4's protocol
	bpf.JumpIf{Val: vrrp.Protocol, SkipTrue: 5},
	bpf.JumpIf{Val: protocolAH, SkipFalse: 5},
	bpf.LoadAbsolute{Off: 20, Size: 1}, // AH's next header
	bpf.Jump{Skip: 1},
	bpf.LoadAbsolute{Off: 6, Size: 1}, // IPv6's next header
	bpf.JumpIf{Val: vrrp.Protocol, SkipFalse: 1},
	bpf.RetConstant{Val: 1 << 16},
	bpf.RetConstant{Val: 0},
}

// listen returns the adverts that the host sends and receives within listenTime. It sends nothing and joins no group.
// It sees incoming adverts before the firewall does, and outgoing ones after it.
func listen(ctx context.Context) ([]capturedAdvert, error) {
	fd, err := openAdvertSocket()
	if err != nil {
		return nil, fmt.Errorf("listen to VRRP: %w", err)
	}
	defer unix.Close(fd)

	var all []capturedAdvert
	buffer := make([]byte, 1<<16)
	for end := time.Now().Add(listenTime); time.Now().Before(end) && len(all) < maxAdverts; {
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("listen to VRRP: %w", err)
		}

		n, from, err := unix.Recvfrom(fd, buffer, 0)
		if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil {
			return nil, fmt.Errorf("listen to VRRP: %w", err)
		}

		link, isLink := from.(*unix.SockaddrLinklayer)
		if h, ok := parseAdvert(buffer[:n]); ok && isLink && link.Pkttype != unix.PACKET_OTHERHOST {
			h.At = time.Now()
			h.index = link.Ifindex
			h.outgoing = link.Pkttype == unix.PACKET_OUTGOING
			all = append(all, h)
		}
	}

	return all, nil
}

func openAdvertSocket() (int, error) {
	raw, err := bpf.Assemble(advertFilter)
	if err != nil {
		return 0, err
	}

	filter := make([]unix.SockFilter, len(raw))
	for i, r := range raw {
		filter[i] = unix.SockFilter{Code: r.Op, Jt: r.Jt, Jf: r.Jf, K: r.K}
	}

	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0) // it receives nothing until it is bound
	if err != nil {
		return 0, os.NewSyscallError("socket", err)
	}

	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 4<<20) // for hundreds of instances; less will do

	everything := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	if err := errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{
			Len:    uint16(len(filter)),
			Filter: &filter[0],
		}),
		unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Usec: 100_000}),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: everything}),
	); err != nil {
		return 0, errors.Join(err, unix.Close(fd))
	}

	return fd, nil
}

// parseAdvert parses an IP packet that advertFilter has passed. The result does not refer to the packet's bytes.
func parseAdvert(packet []byte) (h capturedAdvert, ok bool) {
	var start int
	switch {
	case len(packet) > 21 && packet[0]>>4 == 4:
		h.Source = netip.AddrFrom4([4]byte(packet[12:]))
		h.Destination = netip.AddrFrom4([4]byte(packet[16:]))
		start = int(packet[0]&0xf) * 4
		if packet[9] == protocolAH {
			start += (int(packet[21]) + 2) * 4 // RFC 4302, Section 2.2
		}
	case len(packet) > 40 && packet[0]>>4 == 6:
		h.Source = netip.AddrFrom16([16]byte(packet[8:]))
		h.Destination = netip.AddrFrom16([16]byte(packet[24:]))
		start = 40
	default:
		return h, false
	}

	var err error
	h.advert, err = vrrp.Parse(packet[min(start, len(packet)):], h.Source.BitLen()/8)
	return h, err == nil
}
