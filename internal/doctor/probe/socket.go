package probe

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// snapLength is how many bytes of a packet we read: enough for an ICMP error that quotes a tunnelled SYN.
const snapLength = 256

const socketFlags = unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC

func networkOrder(n uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, n))
}

// reservePort returns a TCP socket that is bound to a free port, so that no connection of the host gets that port.
func reservePort() (fd int, port uint16, err error) {
	var wildcard unix.Sockaddr = &unix.SockaddrInet6{}
	fd, err = unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|socketFlags, 0)
	if err == nil {
		err = unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 0)
	} else { // the kernel has no IPv6
		wildcard = &unix.SockaddrInet4{}
		if fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM|socketFlags, 0); err != nil {
			return 0, 0, err
		}
	}

	if err == nil {
		err = unix.Bind(fd, wildcard)
	}

	bound, nameErr := unix.Getsockname(fd)
	if err = errors.Join(err, nameErr); err != nil {
		return 0, 0, errors.Join(err, unix.Close(fd))
	}

	if v4, ok := bound.(*unix.SockaddrInet4); ok {
		return fd, uint16(v4.Port), nil
	}

	return fd, uint16(bound.(*unix.SockaddrInet6).Port), nil
}

// mute returns a TCP socket that discards the packets of one connection. Otherwise the host would answer a SYN-ACK from
// the VIP with a reset, which the load balancer would count. In repair mode, connect and close send nothing.
func mute(from, to netip.AddrPort) (int, error) {
	family := unix.AF_INET6
	if to.Addr().Is4() {
		family = unix.AF_INET
	}

	fd, err := unix.Socket(family, unix.SOCK_STREAM|socketFlags, 0)
	if err != nil {
		return 0, err
	}

	err = errors.Join(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_REPAIR, 1), attach(fd, []bpf.Instruction{bpf.RetConstant{}}))
	if err == nil {
		err = unix.Bind(fd, sockaddr(from))
	}
	if err == nil {
		err = unix.Connect(fd, sockaddr(to))
	}
	if err != nil {
		return 0, errors.Join(err, unix.Close(fd))
	}

	return fd, nil
}

func sockaddr(a netip.AddrPort) unix.Sockaddr {
	if a.Addr().Is4() {
		return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
	}
	return &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
}

// listen returns a packet socket that receives possible answers of one EtherType, on all interfaces.
func listen(etherType, port uint16) (int, error) {
	return listenWith(etherType, filter(etherType, port))
}

func listenWith(etherType uint16, program []bpf.Instruction) (int, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|socketFlags, 0) // it receives nothing until it is bound
	if err != nil {
		return 0, err
	}

	err = attach(fd, program)
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: networkOrder(etherType)})
	}
	if err != nil {
		return 0, errors.Join(err, unix.Close(fd))
	}

	return fd, nil
}

// filter returns a program that keeps ARP replies, ICMP, and TCP to the port.
func filter(etherType, port uint16) []bpf.Instruction {
	keep := bpf.RetConstant{Val: snapLength}
	drop := bpf.RetConstant{}
	if etherType == unix.ETH_P_ARP {
		const operation, reply = 6, 2
		return []bpf.Instruction{bpf.LoadAbsolute{Off: operation, Size: 2}, bpf.JumpIf{Val: reply, SkipFalse: 1}, keep, drop}
	}

	protocolAt := uint32(9)
	icmp := uint32(unix.IPPROTO_ICMP)
	header := uint32(20)
	if etherType == unix.ETH_P_IPV6 {
		protocolAt = 6
		icmp = unix.IPPROTO_ICMPV6
		header = 40
	}

	return []bpf.Instruction{
		bpf.LoadAbsolute{Off: protocolAt, Size: 1},
		bpf.JumpIf{Val: icmp, SkipTrue: 3},
		bpf.JumpIf{Val: unix.IPPROTO_TCP, SkipFalse: 3},
		bpf.LoadAbsolute{Off: header + 2, Size: 2},
		bpf.JumpIf{Val: uint32(port), SkipFalse: 1},
		keep,
		drop,
	}
}

func attach(fd int, program []bpf.Instruction) error {
	raw, err := bpf.Assemble(program)
	if err != nil {
		return err
	}

	code := make([]unix.SockFilter, len(raw))
	for i, r := range raw {
		code[i] = unix.SockFilter{Code: r.Op, Jt: r.Jt, Jf: r.Jf, K: r.K}
	}

	return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{
		Len:    uint16(len(code)),
		Filter: &code[0],
	})
}
