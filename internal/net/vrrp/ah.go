package vrrp

import (
	"cmp"
	"crypto/hmac"
	"crypto/md5"
	"encoding/binary"
	"fmt"
	"net/netip"
)

// protocolAH is the IP protocol number of the Authentication Header (RFC 2402), which carries
// adverts under auth_type AH.
const protocolAH = 51

// The layout of an IPv4 header without options (RFC 791, Section 3.1).
const (
	ipHeaderSize       = 20
	ipVersionAndLength = 0x45 // the first byte: version 4, and five words of 32 bits
	ttlOffset          = 8
	ipChecksumOffset   = 10
)

// The layout of the Authentication Header, which follows the IP header.
const (
	ahSize        = 24           // with an ICV of 96 bits
	ahLengthField = ahSize/4 - 2 // in words of 32 bits, without the first two
	icvSize       = 12
	icvOffset     = ipHeaderSize + ahSize - icvSize
)

// wrapAH returns a complete IPv4 datagram that carries the advert behind an Authentication Header,
// signed with HMAC-MD5-96 (RFC 2403). The SPI is the source address, as in keepalived.
func wrapAH(
	advert []byte, source, to netip.Addr, sequence uint32, password [authSize]byte, ttl byte, withTTL bool,
) []byte {
	ah := make([]byte, ahSize)
	ah[0] = Protocol
	ah[1] = ahLengthField
	copy(ah[4:], source.AsSlice())
	binary.BigEndian.PutUint32(ah[8:], sequence)

	// The kernel would replace an ID of 0, and so invalidate the ICV.
	id := uint16(sequence) | 1

	b := ipv4Header(protocolAH, ahSize+len(advert), id, source, to)
	b[ttlOffset] = ttl
	b = append(b, ah...)
	b = append(b, advert...)

	// The ICV comes last, because it covers the whole datagram.
	copy(b[icvOffset:], icv(b, password, withTTL))

	return b
}

// ahDatagrams returns the AH datagrams that carry an advert to one address. Drover 0.1.0 includes
// the TTL in the ICV for unicast too. A peer that does so gets both forms, so that a pair can be
// upgraded one director at a time.
func (vr *router) ahDatagrams(advert []byte, source, to netip.Addr) (all [][]byte) {
	ttl := byte(cmp.Or(vr.TTL, maxTTL))
	if to.IsMulticast() || vr.includesTTL[to] {
		all = append(all, wrapAH(advert, source, to, vr.nextSequence(), vr.Password, ttl, true))
	}
	if !to.IsMulticast() {
		all = append(all, wrapAH(advert, source, to, vr.nextSequence(), vr.Password, ttl, false))
	}

	return all
}

// icv computes the integrity check value of a datagram, with the mutable header fields and the ICV itself zeroed.
// keepalived includes the TTL for multicast, but not for unicast, which may be routed.
func icv(datagram []byte, password [authSize]byte, withTTL bool) []byte {
	b := append([]byte(nil), datagram...)
	if !withTTL {
		b[ttlOffset] = 0
	}

	b[1] = 0      // type of service
	clear(b[6:8]) // flags and offset
	clear(b[ipChecksumOffset : ipChecksumOffset+2])
	clear(b[icvOffset : icvOffset+icvSize])

	mac := hmac.New(md5.New, password[:])
	mac.Write(b)
	return mac.Sum(nil)[:icvSize]
}

// unwrapAH returns the advert inside an AH datagram, or nil if it holds none. It does not verify the ICV.
func unwrapAH(datagram []byte) []byte {
	if len(datagram) < ipHeaderSize+ahSize || datagram[0] != ipVersionAndLength {
		return nil
	}

	ah := datagram[ipHeaderSize:]
	if ah[0] != Protocol || ah[1] != ahLengthField {
		return nil
	}

	return ah[ahSize:]
}

// An ahSequence is the AH counter that protects against replayed adverts. All routers share one count: a new master
// continues from the last number that it received, or the others would reject its adverts.
type ahSequence struct {
	last        uint32
	includesTTL map[netip.Addr]bool // by sender: whether the ICV of its last advert covered the TTL
}

func (s *ahSequence) nextSequence() uint32 {
	s.last++
	return s.last
}

// check verifies the SPI, ICV and sequence number of an AH datagram, before any other check. Any error is a *ParseError
// with FaultAuth.
func (s *ahSequence) check(d *Datagram, password [authSize]byte) error {
	ah := d.AH[ipHeaderSize:]
	if spi := [4]byte(ah[4:8]); netip.AddrFrom4(spi) != d.Source {
		return &ParseError{FaultAuth, fmt.Sprintf("SPI %x: expected the source address", spi)}
	}

	// Only a unicast advert may leave the TTL out of its ICV.
	sent := d.AH[icvOffset : icvOffset+icvSize]
	withTTL := hmac.Equal(icv(d.AH, password, true), sent)
	authentic := withTTL
	if !authentic && !d.Destination.IsMulticast() {
		authentic = hmac.Equal(icv(d.AH, password, false), sent)
	}
	if !authentic {
		return &ParseError{FaultAuth, "another password, or the advert was changed on the way"}
	}

	if s.includesTTL == nil {
		s.includesTTL = map[netip.Addr]bool{}
	}
	s.includesTTL[d.Source] = withTTL

	n := binary.BigEndian.Uint32(ah[8:])
	if n <= s.last {
		return &ParseError{FaultAuth, fmt.Sprintf("sequence %d after %d: the advert was replayed", n, s.last)}
	}

	s.last = n
	return nil
}
