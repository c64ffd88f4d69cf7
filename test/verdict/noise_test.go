package verdict

import (
	"encoding/binary"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// makeNoise sends a scan or a flood from the client's node to the lab's VIP, until the trial ends.
func (r *rig) makeNoise(n Noise) error {
	var raw net.PacketConn
	err := r.lab.Do(lab.Client, func() (err error) {
		raw, err = net.ListenPacket(inFamily(r.Site, "ip4:255", "ip6:255"), "") // IPPROTO_RAW: packets bring their IP header
		return err
	})
	if err != nil {
		return err
	}

	r.closeAtEnd(raw)
	d := dice{rand.New(rand.NewPCG(r.Seed, 2))}
	r.tasks.Go(func() {
		for began, sent := time.Now(), 0; r.pause(50 * time.Millisecond); {
			for ; float64(sent) < time.Since(began).Seconds()*float64(n.Rate); sent++ {
				r.disturb(d, n.Kind, raw)
			}
		}
	})

	return nil
}

// disturb sends one SYN, or opens one connection.
func (r *rig) disturb(d dice, kind NoiseKind, raw net.PacketConn) {
	from := r.Site.strangers()[0]
	to := r.Site.service()
	switch kind {
	case ConnectScan, IdleScan:
		r.tasks.Go(func() {
			if conn, err := r.dial(from, soon()); err == nil {
				defer conn.Close()
				if kind == IdleScan {
					r.pause(6 * time.Second)
				}
			}
		})

		return

	case SYNFlood:
		from = r.Site.outside(byte(d.between(128, 253)))

	case PortScan:
		to = netip.AddrPortFrom(to.Addr(), uint16(d.between(1, 1024)))
	}

	packet := syn(netip.AddrPortFrom(from, uint16(d.between(1024, 32000))), to, d.Uint32())
	_, _ = raw.WriteTo(packet, &net.IPAddr{IP: to.Addr().AsSlice()}) // another change may have removed the route
}

// syn returns an IP packet with a SYN. The kernel fills in the checksum of an IPv4 header.
func syn(from, to netip.AddrPort, sequence uint32) []byte {
	const length = 20
	tcp := make([]byte, length)
	binary.BigEndian.PutUint16(tcp, from.Port())
	binary.BigEndian.PutUint16(tcp[2:], to.Port())
	binary.BigEndian.PutUint32(tcp[4:], sequence)
	tcp[12] = length << 2
	tcp[13] = 0x02
	tcp[14] = 0x10

	addresses := slices.Concat(from.Addr().AsSlice(), to.Addr().AsSlice())
	sum := uint32(unix.IPPROTO_TCP + length)
	for word := range slices.Chunk(slices.Concat(addresses, tcp), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}

	sum = sum>>16 + sum&0xffff
	binary.BigEndian.PutUint16(tcp[16:], ^uint16(sum+sum>>16))
	if from.Addr().Is4() {
		return slices.Concat([]byte{0x45, 0, 0, 20 + length, 0, 0, 0, 0, 64, unix.IPPROTO_TCP, 0, 0}, addresses, tcp)
	}

	return slices.Concat([]byte{0x60, 0, 0, 0, 0, length, unix.IPPROTO_TCP, 64}, addresses, tcp)
}
