package kernel

import (
	"encoding/binary"
	"slices"
)

// The headers of a frame, without options: their sizes, and the fields that fragments differ in.
const (
	ethernetSize = 14
	ipv4Size     = 20
	ipv6Size     = 40
	fragmentSize = 8 // IPv6's fragment header

	nextIsFragment = 44
	moreFragments4 = 0x2000
	offsetBits4    = 0x1fff // in 8 bytes
)

var be = binary.BigEndian

func isIPv6(frame []byte) bool { return frame[12] == 0x86 }

// A fragment is a part of a datagram.
type fragment struct {
	header []byte // the datagram's Ethernet and IP headers, apart from the length and the checksum
	id     uint32
	offset int
	more   bool
	data   []byte
}

// cut returns the frame's datagram as fragments with that many bytes of data each, a multiple of 8.
func cut(frame []byte, size int, id uint32) (frames [][]byte) {
	start := ethernetSize + ipv4Size
	if isIPv6(frame) {
		start = ethernetSize + ipv6Size
	}

	for at := start; at < len(frame); at += size {
		end := min(at+size, len(frame))
		frames = append(frames, fragment{frame[:start], id, at - start, end < len(frame), frame[at:end]}.frame())
	}

	return frames
}

func (f fragment) frame() []byte {
	header := slices.Clone(f.header)
	more := uint16(0)
	if f.more {
		more = 1
	}

	ip := header[ethernetSize:]
	if !isIPv6(header) {
		be.PutUint16(ip[4:], uint16(f.id))
		be.PutUint16(ip[6:], more*moreFragments4|uint16(f.offset/8))
		return withData(header, f.data)
	}

	extension := be.AppendUint32(be.AppendUint16([]byte{ip[6], 0}, uint16(f.offset)|more), f.id)
	ip[6] = nextIsFragment
	return withData(header, append(extension, f.data...))
}

// withData returns a frame of those Ethernet and IP headers and that data, with the right length and header checksum.
func withData(header, data []byte) []byte {
	frame := slices.Concat(header, data)
	ip := frame[ethernetSize:]
	if isIPv6(frame) {
		be.PutUint16(ip[4:], uint16(len(data)))
		return frame
	}

	be.PutUint16(ip[2:], uint16(len(ip)))
	be.PutUint16(ip[10:], 0)
	be.PutUint16(ip[10:], headerChecksum(ip))

	return frame
}

// headerChecksum is 0 for an IPv4 header that has the right one.
func headerChecksum(ip []byte) uint16 {
	var sum uint32
	for i := 0; i < 4*int(ip[0]&0xf); i += 2 {
		sum += uint32(be.Uint16(ip[i:]))
	}
	sum = sum>>16 + sum&0xffff
	return ^uint16(sum>>16 + sum)
}

// readFragment reads a frame as a fragment. A whole datagram is none, and neither is one with a
// wrong length or checksum.
func readFragment(frame []byte) (f fragment, ok bool) {
	ip := frame[ethernetSize:]
	if !isIPv6(frame) {
		field := be.Uint16(ip[6:])
		f = fragment{slices.Clone(frame[:ethernetSize+ipv4Size]), uint32(be.Uint16(ip[4:])), int(field&offsetBits4) * 8, field&moreFragments4 != 0, ip[ipv4Size:]}
		be.PutUint16(f.header[ethernetSize+4:], ownID)
		be.PutUint16(f.header[ethernetSize+6:], field&^(moreFragments4|offsetBits4))
		return f, (f.more || f.offset > 0) && headerChecksum(ip) == 0 && int(be.Uint16(ip[2:])) == len(ip)
	}

	if ip[6] != nextIsFragment || int(be.Uint16(ip[4:])) != len(ip)-ipv6Size {
		return f, false
	}

	extension := ip[ipv6Size:]
	field := be.Uint16(extension[2:])
	f = fragment{slices.Clone(frame[:ethernetSize+ipv6Size]), be.Uint32(extension[4:]), int(field &^ 7), field&1 != 0, extension[fragmentSize:]}
	f.header[ethernetSize+6] = extension[0]

	return f, true
}

// reassembled returns the frames with each complete set of fragments as one datagram, which has the
// test's own identification. Other fragments are left out, as their receiver drops them.
func reassembled(all []seen) (whole []seen) {
	type key struct {
		headers, tunnel string
		id              uint32
	}

	sets := map[key][]fragment{}
	for _, s := range all {
		f, ok := readFragment(s.frame)
		if !ok {
			whole = append(whole, s)
			continue
		}

		k := key{string(withData(f.header, nil)), s.tunnel, f.id}
		sets[k] = append(sets[k], f)
		if data := joined(sets[k]); data != nil {
			s.frame = withData(f.header, data)
			whole = append(whole, s)
			delete(sets, k)
		}
	}

	return whole
}

// joined returns the data of a datagram's fragments, or nil if one is missing.
func joined(fragments []fragment) (data []byte) {
	slices.SortFunc(fragments, func(a, b fragment) int { return a.offset - b.offset })

	for _, f := range fragments {
		if f.offset != len(data) {
			continue // a duplicate, or one behind a gap
		}

		data = append(data, f.data...)
		if !f.more {
			return data
		}
	}

	return nil
}
