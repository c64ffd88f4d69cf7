//go:build bench

package kernel

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
)

// TCP flags (RFC 9293, Section 3.1).
const (
	flagSYN = 0x02
	flagACK = 0x10
)

// flowsTo are frames of so many flows from one client to port 80 of a VIP. They differ in the source port.
func flowsTo(director net.HardwareAddr, vip netip.Addr, count int, flags byte) framesFlows {
	f := framesFlows{Count: uint32(count), Stride: stride(uint32(count))}
	h := make([]byte, 60)
	copy(h, director)
	copy(h[6:], routerMAC)
	binary.BigEndian.PutUint16(h[12:], 0x0800)

	ip, tcp := h[14:34], h[34:]
	ip[0] = 0x45
	ip[8] = 64
	ip[9] = 6
	binary.BigEndian.PutUint16(ip[2:], 40)
	copy(ip[12:], client.AsSlice())
	copy(ip[16:], vip.AsSlice())

	check := sum(ip)
	for check>>16 != 0 {
		check = check&0xffff + check>>16
	}

	binary.LittleEndian.PutUint16(ip[10:], ^uint16(check))
	binary.BigEndian.PutUint16(tcp[2:], 80)
	tcp[12] = 0x50
	tcp[13] = flags

	pseudo := []byte{0, 6, 0, 20}
	f.TcpSum = sum(ip[12:20]) + sum(pseudo) + sum(tcp)
	f.Head = binary.LittleEndian.Uint64(h)

	for i := range f.Words {
		f.Words[i] = binary.LittleEndian.Uint64(h[2+8*i:])
	}

	if flags == flagSYN {
		f.Stride = 1
	}

	return f
}

// sum adds 16-bit words as the BPF program does, in this machine's order: the Internet checksum does not
// mind (RFC 1071, Section 2).
func sum(b []byte) uint32 {
	var total uint32
	for ; len(b) > 0; b = b[2:] {
		total += uint32(binary.LittleEndian.Uint16(b))
	}
	return total
}

// stride makes flows take turns in an order that is not that in which they began.
func stride(n uint32) uint32 {
	s := uint32(uint64(n) * 618 / 1000)
	for gcd(s, n) != 1 {
		s++
	}
	return s % n
}

func gcd(a, b uint32) uint32 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// inVLAN returns the same flows with a tag in each frame.
func inVLAN(f framesFlows, id uint16) framesFlows {
	frame := binary.LittleEndian.AppendUint64(nil, f.Head)[:2]
	for _, word := range f.Words {
		frame = binary.LittleEndian.AppendUint64(frame, word)
	}

	tag := binary.BigEndian.AppendUint16([]byte{0x81, 0}, id)
	frame = slices.Insert(frame, 12, tag...)

	f.TagLength = uint64(len(tag))
	for i := range f.Words {
		f.Words[i] = binary.LittleEndian.Uint64(frame[2+len(tag)+8*i:])
	}
	return f
}
