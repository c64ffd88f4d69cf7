package probe

import (
	"fmt"
	"net/netip"
	"os"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// A portSocket is a packet socket that reads the IP packets of one port, from any link. It sends to one next hop.
type portSocket struct {
	*os.File
	fd      int
	nextHop *unix.SockaddrLinklayer
}

func openPortSocket(link int, nextHop MAC, protocol uint32, own netip.AddrPort) (*portSocket, error) {
	etherType := etherTypeOf(own.Addr())
	fd, err := listenWith(etherType, portFilter(protocol, own))
	if err != nil {
		return nil, fmt.Errorf("open a packet socket: %w", err)
	}

	peer := &unix.SockaddrLinklayer{Ifindex: link, Protocol: networkOrder(etherType), Halen: uint8(len(nextHop))}
	copy(peer.Addr[:], nextHop[:])

	return &portSocket{os.NewFile(uintptr(fd), "packet socket"), fd, peer}, nil
}

func (s *portSocket) send(packet []byte) error { return unix.Sendto(s.fd, packet, 0, s.nextHop) }

func ipHeaderLength(a netip.Addr) int {
	if a.Is4() {
		return 20
	}
	return 40
}

// portFilter returns a program that keeps whole packets of TCP or UDP, from and to a port.
func portFilter(protocol uint32, own netip.AddrPort) []bpf.Instruction {
	protocolAt := uint32(9)
	header := uint32(ipHeaderLength(own.Addr()))

	if own.Addr().Is6() {
		protocolAt = 6
	}

	return []bpf.Instruction{
		bpf.LoadAbsolute{Off: protocolAt, Size: 1},
		bpf.JumpIf{Val: protocol, SkipFalse: 5},
		bpf.LoadAbsolute{Off: header, Size: 2},
		bpf.JumpIf{Val: uint32(own.Port()), SkipTrue: 2},
		bpf.LoadAbsolute{Off: header + 2, Size: 2},
		bpf.JumpIf{Val: uint32(own.Port()), SkipFalse: 1},
		bpf.RetConstant{Val: 2 * window},
		bpf.RetConstant{},
	}
}
