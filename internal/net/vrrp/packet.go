// Package vrrp implements the Virtual Router Redundancy Protocol, versions 2 and 3 (RFC 3768 and
// RFC 9568): the encoding and validation of adverts, and the state machines of virtual routers and
// sync groups. These use neither sockets nor clocks; a Runner connects them to both.
package vrrp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"time"
)

// Protocol is VRRP's IP protocol number (RFC 9568, Section 5.1.1.4).
const Protocol = 112

// AuthType says how a version 2 advert is authenticated (RFC 2338, Section 5.3.6; removed in RFC 3768).
type AuthType uint8

// The types of authentication.
const (
	AuthNone AuthType = 0
	AuthPass AuthType = 1 // a password of up to 8 bytes, in clear text
	AuthAH   AuthType = 2 // an IP authentication header before the advert
)

const (
	typeAdvert     = 1
	headerSize     = 8
	checksumOffset = 6
	authSize       = 8 // version 2 has this field even without authentication
	centisecond    = 10 * time.Millisecond
	maxInterval3   = 4095 * centisecond // 12 bits
	versionShift   = 4
	intervalMask3  = 0x0fff
)

// An Advert is a VRRP ADVERTISEMENT packet.
type Advert struct {
	Version   int // 2 or 3
	VRID      uint8
	Priority  uint8         // 0 means that the master is resigning
	Interval  time.Duration // version 2: whole seconds up to 255; version 3: hundredths up to 40.95 s
	Addresses []netip.Addr  // all of one family
	Auth      AuthType      // version 2 only
	Password  [authSize]byte
}

// Marshal encodes the advert for a datagram from source to destination. Over IPv6, the checksum always covers a pseudo
// header. For version 3 over IPv4, it does so only if pseudo is true: keepalived includes the pseudo header, while RFC
// 9568 (Section 5.2.8) and other vendors don't.
func (a *Advert) Marshal(source, destination netip.Addr, pseudo bool) []byte {
	b := make([]byte, headerSize, headerSize+16*len(a.Addresses)+authSize)
	b[0] = byte(a.Version<<versionShift | typeAdvert)
	b[1] = a.VRID
	b[2] = a.Priority
	b[3] = byte(len(a.Addresses))

	if a.Version == 2 {
		b[4] = byte(a.Auth)
		b[5] = byte(a.Interval / time.Second)
	} else {
		binary.BigEndian.PutUint16(b[4:], uint16(a.Interval/centisecond)&intervalMask3)
	}

	for _, addr := range a.Addresses {
		b = append(b, addr.AsSlice()...)
	}

	if a.Version == 2 {
		var password [authSize]byte
		if a.Auth == AuthPass {
			password = a.Password
		}

		b = append(b, password[:]...)
		binary.BigEndian.PutUint16(b[checksumOffset:], checksum(b, 0))
		return b
	}

	sum := uint32(0)
	if pseudo || source.Is6() {
		sum = pseudoSum(source, destination, len(b))
	}

	binary.BigEndian.PutUint16(b[checksumOffset:], checksum(b, sum))
	return b
}

// A ParseError says why an advert is invalid. Kind selects the counter in Stats.
type ParseError struct {
	Kind   Fault
	Reason string
}

func (e *ParseError) Error() string { return e.Reason }

// Parse decodes an advert whose addresses have size bytes each: 4 or 16. It ignores trailing
// padding, and checks neither the type nor the checksum. A bad length or version results in a *ParseError.
func Parse(b []byte, size int) (*Advert, error) {
	if len(b) < headerSize {
		return nil, &ParseError{FaultLength, fmt.Sprintf("%d bytes, expected at least %d", len(b), headerSize)}
	}

	a := &Advert{Version: int(b[0] >> versionShift), VRID: b[1], Priority: b[2]}
	if a.Version != 2 && a.Version != 3 {
		return nil, &ParseError{FaultVersion, fmt.Sprintf("version %d", a.Version)}
	}

	count := int(b[3])
	want := headerSize + count*size
	if a.Version == 2 {
		want += authSize
	}
	if len(b) < want {
		return nil, &ParseError{FaultLength, fmt.Sprintf("%d bytes, expected %d for %d addresses", len(b), want, count)}
	}

	for i := range count {
		addr, _ := netip.AddrFromSlice(b[headerSize+i*size : headerSize+(i+1)*size])
		a.Addresses = append(a.Addresses, addr)
	}

	if a.Version == 2 {
		a.Auth = AuthType(b[4])
		a.Interval = time.Duration(b[5]) * time.Second
		copy(a.Password[:], b[want-authSize:])
	} else {
		a.Interval = time.Duration(binary.BigEndian.Uint16(b[4:])&intervalMask3) * centisecond
	}

	return a, nil
}

// ErrChecksum means that an advert was corrupted in transit.
var ErrChecksum = errors.New("wrong checksum")

// VerifyChecksum returns ErrChecksum if b, from which the advert was parsed, has a wrong checksum.
// For version 3 over IPv4 it accepts checksums with and without a pseudo header (see Marshal).
func (a *Advert) VerifyChecksum(b []byte, source, destination netip.Addr) error {
	if source.Is4() && checksum(b, 0) == 0 {
		return nil
	}
	if a.Version == 3 && checksum(b, pseudoSum(source, destination, len(b))) == 0 {
		return nil
	}

	return ErrChecksum
}

// checksum returns the Internet checksum (RFC 1071) of b, starting from a partial sum.
func checksum(b []byte, sum uint32) uint16 {
	for ; len(b) >= 2; b = b[2:] {
		sum += uint32(binary.BigEndian.Uint16(b))
	}
	if len(b) == 1 {
		sum += uint32(b[0]) << 8
	}

	for sum>>16 != 0 {
		sum = sum&0xffff + sum>>16
	}

	return ^uint16(sum)
}

// pseudoSum returns the partial checksum of a pseudo header: both addresses, the length and the
// protocol (RFC 8200, Section 8.1).
func pseudoSum(source, destination netip.Addr, length int) uint32 {
	sum := uint32(Protocol) + uint32(length)
	for _, addr := range []netip.Addr{source, destination} {
		for b := addr.AsSlice(); len(b) >= 2; b = b[2:] {
			sum += uint32(binary.BigEndian.Uint16(b))
		}
	}

	return sum
}
