package capture

import (
	"encoding/binary"
	"slices"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// makeChecksum completes a TCP checksum that a local sender has left to checksum offload, as a device would before
// sending. Such a checksum covers only the pseudo-header (RFC 9293, Section 3.1).
func makeChecksum(frame []byte) {
	decoded := gopacket.NewPacket(frame, layers.LayerTypeEthernet, gopacket.NoCopy)
	tcp, _ := decoded.TransportLayer().(*layers.TCP)
	if tcp == nil || decoded.ErrorLayer() != nil || tcp.SetNetworkLayerForChecksum(decoded.NetworkLayer()) != nil {
		return
	}

	err, wrong := decoded.VerifyChecksums()
	if err != nil {
		return
	}

	length := len(tcp.Contents) + len(tcp.Payload)
	for _, w := range wrong {
		if w.Layer == gopacket.Layer(tcp) && tcp.Checksum == sumOfPseudoHeader(decoded.NetworkLayer(), length) {
			binary.BigEndian.PutUint16(tcp.Contents[16:], uint16(w.Correct))
		}
	}
}

// sumOfPseudoHeader returns the one's complement sum of the TCP pseudo-header, not inverted. length is the segment's
// size in bytes.
func sumOfPseudoHeader(network gopacket.NetworkLayer, length int) uint16 {
	var addresses []byte
	switch ip := network.(type) {
	case *layers.IPv4:
		addresses = slices.Concat(ip.SrcIP.To4(), ip.DstIP.To4())
	case *layers.IPv6:
		addresses = slices.Concat(ip.SrcIP.To16(), ip.DstIP.To16())
	}

	sum := uint32(layers.IPProtocolTCP) + uint32(length)
	for i := 0; i+1 < len(addresses); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(addresses[i:]))
	}

	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}

	return uint16(sum)
}
