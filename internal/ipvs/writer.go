package ipvs

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// IPVS_DEST_ATTR_* of linux/ip_vs.h.
const (
	serverAddress     = 1
	serverPort        = 2
	serverForwarding  = 3
	serverWeight      = 4
	serverUpper       = 5
	serverLower       = 6
	serverFamily      = 11
	serverTunnelType  = 13
	serverTunnelPort  = 14
	serverTunnelFlags = 15
)

// A writer sends the requests of which a large configuration needs tens of thousands. The library allocates a page and
// makes three system calls for each; a writer reuses its buffers, and makes two.
type writer struct {
	fd      int
	family  uint16
	request []byte
	answer  [4096]byte
}

func newWriter(family uint16) (*writer, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_GENERIC)
	if err != nil {
		return nil, fmt.Errorf("connect to ip_vs: %w", err)
	}
	return &writer{fd: fd, family: family}, nil
}

func (w *writer) close() error { return unix.Close(w.fd) }

// find returns ESRCH if there is no such service.
func (w *writer) find(k lvs.ServiceKey) error {
	w.begin(cmdGetService, 0)
	w.nest(attrService, func() { w.key(k) })
	return w.send()
}

func (w *writer) putService(command uint8, s lvs.Service) error {
	s = withDefaults(s)
	w.begin(command, unix.NLM_F_ACK)

	w.nest(attrService, func() {
		w.key(s.ServiceKey)
		w.text(serviceScheduler, s.Scheduler)

		if s.PE != "" {
			w.text(serviceEngine, s.PE)
		}

		w.nest(serviceFlags, func() { // the flags, and the mask of those to set
			w.request = binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(w.request, uint32(s.Flags)), math.MaxUint32)
		})
		w.uint32(serviceTimeout, seconds(s.Timeout))

		if s.Family == lvs.IPv6 {
			w.uint32(serviceNetmask, uint32(s.PrefixLen))
		} else {
			w.address(serviceNetmask, s.Netmask)
		}
	})

	return w.send()
}

func (w *writer) putServer(command uint8, k lvs.ServiceKey, d *lvs.Destination) error {
	w.begin(command, unix.NLM_F_ACK)
	w.nest(attrService, func() { w.key(k) })

	w.nest(attrServer, func() {
		w.uint16(serverFamily, uint16(familyFor(lvs.FamilyOf(d.Addr.Addr()))))
		w.address(serverAddress, d.Addr.Addr())
		w.port(serverPort, d.Addr.Port())
		w.uint32(serverForwarding, uint32(d.Forwarding))
		w.uint32(serverWeight, uint32(d.Weight))
		w.uint32(serverUpper, d.Upper)
		w.uint32(serverLower, d.Lower)

		if d.TunnelType != lvs.IPIP || d.TunnelPort != 0 || d.TunnelFlags != 0 {
			w.nest(serverTunnelType, func() { w.request = append(w.request, byte(d.TunnelType)) })
			w.port(serverTunnelPort, d.TunnelPort)
			w.uint16(serverTunnelFlags, uint16(d.TunnelFlags))
		}
	})

	return w.send()
}

func (w *writer) key(k lvs.ServiceKey) {
	w.uint16(serviceFamily, uint16(familyFor(k.Family)))
	if k.Mark != 0 {
		w.uint32(serviceMark, k.Mark)
		return
	}

	w.uint16(serviceProtocol, uint16(k.Protocol))
	w.address(serviceAddress, k.Addr.Addr())
	w.port(servicePort, k.Addr.Port())
}

// begin starts a request with struct nlmsghdr and struct genlmsghdr. send fills in the length.
func (w *writer) begin(command uint8, flags uint16) {
	const version = 1
	w.request = append(w.request[:0], make([]byte, unix.NLMSG_HDRLEN)...)
	binary.NativeEndian.PutUint16(w.request[4:], w.family)
	binary.NativeEndian.PutUint16(w.request[6:], unix.NLM_F_REQUEST|flags)
	w.request = append(w.request, command, version, 0, 0)
}

// nest appends an attribute whose value is what fill appends.
func (w *writer) nest(kind uint16, fill func()) {
	at := len(w.request)
	w.request = binary.NativeEndian.AppendUint16(append(w.request, 0, 0), kind)
	fill()
	binary.NativeEndian.PutUint16(w.request[at:], uint16(len(w.request)-at))

	for len(w.request)%4 != 0 {
		w.request = append(w.request, 0)
	}
}

func (w *writer) uint16(kind, n uint16) {
	w.nest(kind, func() { w.request = binary.NativeEndian.AppendUint16(w.request, n) })
}

func (w *writer) uint32(kind uint16, n uint32) {
	w.nest(kind, func() { w.request = binary.NativeEndian.AppendUint32(w.request, n) })
}

func (w *writer) port(kind, n uint16) {
	w.nest(kind, func() { w.request = binary.BigEndian.AppendUint16(w.request, n) })
}

func (w *writer) address(kind uint16, a netip.Addr) {
	w.nest(kind, func() { w.request, _ = a.WithZone("").AppendBinary(w.request) }) // it never fails
}

func (w *writer) text(kind uint16, s string) {
	w.nest(kind, func() { w.request = append(append(w.request, s...), 0) })
}

// send sends the request, and returns the kernel's error number. The kernel has answered by the
// time that the write returns.
func (w *writer) send() error {
	binary.NativeEndian.PutUint32(w.request, uint32(len(w.request)))
	if _, err := unix.Write(w.fd, w.request); err != nil {
		return fmt.Errorf("send to ip_vs: %w", err)
	}

	n, err := unix.Read(w.fd, w.answer[:])
	if err != nil || n < unix.NLMSG_HDRLEN+4 {
		return fmt.Errorf("read the answer of ip_vs: %w", cmp.Or(err, errors.New("it is too short")))
	}

	code := int32(binary.NativeEndian.Uint32(w.answer[unix.NLMSG_HDRLEN:]))
	if binary.NativeEndian.Uint16(w.answer[4:]) == unix.NLMSG_ERROR && code != 0 {
		return unix.Errno(-code)
	}

	return nil
}
