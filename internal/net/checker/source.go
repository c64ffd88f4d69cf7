package checker

import (
	"net"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"
)

// source returns the address and port that a check binds to. If the address is not valid, the kernel chooses it.
func (c *Check) source() (netip.AddrPort, error) {
	if c.Bind.Addr().IsValid() && !c.Bind.Addr().IsUnspecified() {
		return c.Bind, nil
	}

	if c.Via.IsValid() {
		own, err := new(Endpoint).kernelSource(netip.AddrPortFrom(c.Via, discardPort))
		if err != nil {
			return netip.AddrPort{}, &net.OpError{Op: "dial", Net: "udp", Err: err}
		}
		return netip.AddrPortFrom(c.VIPs.avoid(own, c.Via), c.Bind.Port()), nil
	}

	if c.Socket != "" || !c.VIPs.hasFamily(c.Addr.Addr()) || c.Addr.Addr().Zone() != "" {
		return c.Bind, nil
	}

	chosen, err := c.kernelSource(c.Addr)
	if own := c.VIPs.avoid(chosen, c.Addr.Addr()); err == nil && own != chosen {
		return netip.AddrPortFrom(own, c.Bind.Port()), nil
	}

	return c.Bind, nil // without a route, the check's own connect reports it
}

const discardPort = 9 // RFC 863

// kernelSource returns the source address that the kernel would choose right now. It connects a UDP socket, which sends
// nothing. The result is not cached, because it changes when the director becomes MASTER.
func (e *Endpoint) kernelSource(to netip.AddrPort) (netip.Addr, error) {
	family, peer := sockaddr(to)
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return netip.Addr{}, os.NewSyscallError("socket", err)
	}
	defer unix.Close(fd)

	if err := e.steer(fd); err != nil {
		return netip.Addr{}, err
	}

	if err := unix.Connect(fd, peer); err != nil {
		return netip.Addr{}, os.NewSyscallError("connect", err)
	}

	local, err := unix.Getsockname(fd)
	switch local := local.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrFrom4(local.Addr), nil
	case *unix.SockaddrInet6:
		return netip.AddrFrom16(local.Addr), nil
	}

	return netip.Addr{}, os.NewSyscallError("getsockname", err)
}

// steer sets the firewall mark and the interface of a check's socket, if they are configured. Both affect its route.
func (e *Endpoint) steer(fd int) error {
	if e.Mark != 0 {
		if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, int(e.Mark)); err != nil {
			return os.NewSyscallError("SO_MARK", err)
		}
	}

	if e.Interface != "" {
		return os.NewSyscallError("SO_BINDTODEVICE", unix.BindToDevice(fd, e.Interface))
	}

	return nil
}

func sockaddr(a netip.AddrPort) (family int, address unix.Sockaddr) {
	if a.Addr().Is4() {
		return unix.AF_INET, &unix.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()}
	}
	return unix.AF_INET6, &unix.SockaddrInet6{Port: int(a.Port()), Addr: a.Addr().As16()}
}
