package datapath

import (
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// sendFirstLast sends a datagram's later fragments, waits until they are held, and sends the first.
func (r *rig) sendFirstLast(t *testing.T, fd int, frames [][]byte) {
	t.Helper()
	for _, later := range frames[1:] {
		r.sendCounted(t, fd, later, "hold fragment")
	}
	must.NoError(t, unix.Send(fd, frames[0], 0))
}

// TestFirstFragmentOfReplyLast: the later fragments of a reply wait for the first, which names the connection.
func TestFirstFragmentOfReplyLast(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
			r.receive(r.front, f.request(p, masqPort).frame(t))
			reply := f.reply(p).with(shortOptions)
			reply.payload = pattern(300)

			r.sendFirstLast(t, ends[backName], reply.fragments(t, cuts...))
			wantFrames(t, ends[frontName], f.toClient(reply).fragments(t, cuts...)...)
		})
	})
}

// TestFirstFragmentOfFullNATReplyLast: two of the pools have one server and one local address, and their replies
// have the same identification. The later reply must not follow the earlier one's record.
func TestFirstFragmentOfFullNATReplyLast(t *testing.T) {
	r := newFullNATScene(t)
	ends := r.wire(t, byXDP)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		r.turn(2000)
		f.reply.payload = pattern(300)
		r.sendFirstLast(t, ends[backName], f.reply.fragments(t, cuts...))
		wantFrames(t, ends[frontName], f.toClient(f.reply).fragments(t, cuts...)...)
	})
}

// TestOwnFragmentsOfNATServer: a NAT server's datagrams that are no replies reach the host, in any order.
func TestOwnFragmentsOfNATServer(t *testing.T) {
	eachWay(t, func(t *testing.T, r *rig, ends map[string]int) {
		for _, f := range families {
			r.receive(r.front, f.request(lvs.UDP, masqPort).frame(t))
			socket := f.listenUDP(t, 2049)
			own := f.reply(lvs.UDP).dnat(netip.AddrPortFrom(f.director(), 2049))
			own.payload = pattern(300)

			r.sendFirstLast(t, ends[backName], own.fragments(t, cuts...))

			got := make([]byte, 2048)
			must.Eventually(t, "the host gets the datagram", func() bool {
				n, err := unix.Read(socket, got)
				if err == nil {
					got = got[:n]
				}
				return err == nil
			})
			sameBytes(t, f.name, own.payload, got)
		}
	})
}

// TestFragmentsThatNeedNotWait: only a NAT server's fragments are held, and only while their first is missing.
func TestFragmentsThatNeedNotWait(t *testing.T) {
	r := newScene(t)
	for _, f := range families {
		own := f.reply(lvs.UDP).snat(netip.AddrPortFrom(f.server, 2049))
		own.payload = pattern(2500)
		frames := own.fragments(t, cuts...)

		r.addService(f.service(lvs.UDP, 83), lvs.Destination{
			Addr: netip.AddrPortFrom(f.host(3), 83), Forwarding: lvs.DirectRoute, Weight: 1,
		})
		r.receive(r.front, f.request(lvs.UDP, 83).frame(t))
		r.passes("of a DR server", r.back, own.snat(netip.AddrPortFrom(f.host(3), 2049)).fragments(t, cuts...)[1])

		r.receive(r.front, f.request(lvs.UDP, masqPort).frame(t))
		r.passes("too large to hold", r.back, frames[2])
		r.passes("the first", r.back, frames[0])
		r.passes("after the first", r.back, frames[1])

		r.turn(2000)
		r.counted(map[string]uint64{"hold fragment": 1}, func() { r.drops("of a later datagram", r.back, frames[1]) })
	}
}

// listenUDP opens a socket of the rig's host.
func (f family) listenUDP(t *testing.T, port int) int {
	t.Helper()
	domain := unix.AF_INET6
	var address unix.Sockaddr = &unix.SockaddrInet6{Port: port}
	if f.vip.Is4() {
		domain = unix.AF_INET
		address = &unix.SockaddrInet4{Port: port}
	}

	fd, err := unix.Socket(domain, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, unix.Close(fd)) })

	must.NoError(t, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
	must.NoError(t, unix.Bind(fd, address))
	return fd
}
