package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// A Datagram is a received VRRP packet, with the relevant fields of its IP header.
type Datagram struct {
	At                  time.Time
	Source, Destination netip.Addr
	TTL                 int // or hop limit; -1 if unknown
	Payload             []byte
	AH                  []byte // the whole IP datagram if it had an Authentication Header; otherwise nil
}

// parse decodes the datagram's advert, whose addresses have the family of the datagram's source.
func (d *Datagram) parse() (*Advert, error) { return Parse(d.Payload, d.Source.BitLen()/8) }

// Expected holds the values that a virtual router requires of received adverts.
type Expected struct {
	VRID      uint8
	Version   int // a Runner copies Version and Interval from Settings
	Interval  time.Duration
	Addresses []netip.Addr
	Auth      AuthType
	Password  [authSize]byte
	Peers     []Peer // unicast peers; if empty, adverts are multicast
	// CheckSource drops adverts from hosts that are not in Peers (check_unicast_src). SkipAddresses
	// skips the comparison of VIPs (skip_check_adv_addr).
	CheckSource, SkipAddresses bool
}

// A Peer is a unicast peer. Its adverts may be routed, so a range of TTLs is accepted.
type Peer struct {
	Addr           netip.Addr
	MinTTL, MaxTTL int
}

const maxTTL = 255 // RFC 9568, Section 5.1.1.3: proves that an advert was not routed

// Stats holds the counters of a virtual router, which match keepalived's.
type Stats struct {
	Received, Sent               uint64 // a refused advert counts only in Faults
	BecameMaster, ReleasedMaster uint64
	ZeroReceived, ZeroSent       uint64 // adverts with priority 0
	Faults                       map[Fault]uint64
	LastHeaderFault              Fault // the latest FaultTTL, FaultVersion or FaultChecksum
}

func (s *Stats) count(f Fault) {
	if s.Faults == nil {
		s.Faults = map[Fault]uint64{}
	}

	s.Faults[f]++
	if f == FaultTTL || f == FaultVersion || f == FaultChecksum {
		s.LastHeaderFault = f
	}
}

// isWarning reports whether an advert with this fault is still accepted.
func isWarning(f Fault) bool { return f == FaultAddressList }

// Check parses and validates an advert, in keepalived's order: length, TTL, version,
// authentication, interval, type, checksum, unicast or multicast, source, addresses. Any error is a *ParseError.
// FaultAddressList is only a warning, so the advert is returned along with it.
func (e *Expected) Check(d *Datagram) (*Advert, error) {
	a, err := d.parse()
	if err != nil {
		// Parse checks both the length and the version, but keepalived checks the TTL between the two.
		var fault *ParseError
		lengthOK := errors.As(err, &fault) && fault.Kind != FaultLength
		routedMulticast := len(e.Peers) == 0 && d.TTL >= 0 && d.TTL != maxTTL
		if lengthOK && routedMulticast {
			return nil, wrongTTL(d.TTL, maxTTL, maxTTL)
		}

		return nil, err
	}

	checks := []func(*Datagram, *Advert) error{
		e.checkTTL,
		e.checkVersion,
		e.checkAuth,
		e.checkInterval,
		checkType,
		e.checkChecksum,
		e.checkCast,
		e.checkSource,
		e.checkAddresses,
	}
	for _, check := range checks {
		if err := check(d, a); err != nil {
			var fault *ParseError
			if errors.As(err, &fault) && isWarning(fault.Kind) {
				return a, err
			}
			return nil, err
		}
	}

	return a, nil
}

func wrongTTL(got, low, high int) error {
	if low == high {
		return &ParseError{FaultTTL, fmt.Sprintf("TTL %d, expected %d: it was routed or forged", got, low)}
	}
	return &ParseError{FaultTTL, fmt.Sprintf("TTL %d, expected %d to %d", got, low, high)}
}

// peer returns the unicast peer with the given address, or nil.
func (e *Expected) peer(addr netip.Addr) *Peer {
	for i := range e.Peers {
		if e.Peers[i].Addr == addr {
			return &e.Peers[i]
		}
	}

	return nil
}

func (e *Expected) checkTTL(d *Datagram, _ *Advert) error {
	low, high := maxTTL, maxTTL
	if peer := e.peer(d.Source); peer != nil {
		low, high = peer.MinTTL, peer.MaxTTL
	} else if len(e.Peers) > 0 {
		// An unknown unicast sender is left to checkSource.
		low = 0
	}

	if d.TTL >= 0 && (d.TTL < low || d.TTL > high) {
		return wrongTTL(d.TTL, low, high)
	}

	return nil
}

func (e *Expected) checkVersion(_ *Datagram, a *Advert) error {
	if a.Version != e.Version {
		return &ParseError{FaultVersion, fmt.Sprintf("version %d, expected %d", a.Version, e.Version)}
	}
	return nil
}

func (e *Expected) checkAuth(d *Datagram, a *Advert) error {
	switch {
	case a.Version != 2:
		// Version 3 has no authentication.
	case a.Auth != AuthNone && a.Auth != AuthPass && a.Auth != AuthAH:
		return &ParseError{FaultAuthType, fmt.Sprintf("authentication type %d", a.Auth)}
	case a.Auth != e.Auth:
		return &ParseError{FaultAuthMatch, fmt.Sprintf("authentication %s, expected %s", a.Auth, e.Auth)}
	case a.Auth == AuthAH && d.AH == nil:
		return &ParseError{FaultAuth, "no authentication header"}
	case a.Auth == AuthPass && a.Password != e.Password:
		return &ParseError{FaultAuth, "another password"}
	}

	return nil
}

func (t AuthType) String() string {
	switch t {
	case AuthNone:
		return "none"
	case AuthPass:
		return "PASS"
	case AuthAH:
		return "AH"
	}

	return fmt.Sprintf("type %d", uint8(t))
}

// checkInterval requires a version 2 advert to have our interval. In version 3, a backup adopts its
// master's interval, so only 0 is refused.
func (e *Expected) checkInterval(_ *Datagram, a *Advert) error {
	if a.Version == 2 && a.Interval != e.Interval {
		return &ParseError{FaultInterval, fmt.Sprintf("an advert each %v, expected each %v", a.Interval, e.Interval)}
	}
	if a.Interval == 0 {
		return &ParseError{FaultInterval, "an advert each 0 s"}
	}

	return nil
}

func checkType(d *Datagram, _ *Advert) error {
	if kind := d.Payload[0] & 0xf; kind != typeAdvert {
		return &ParseError{FaultType, fmt.Sprintf("type %d, expected %d", kind, typeAdvert)}
	}
	return nil
}

func (e *Expected) checkChecksum(d *Datagram, a *Advert) error {
	if err := a.VerifyChecksum(d.Payload, d.Source, d.Destination); err != nil {
		return &ParseError{FaultChecksum, err.Error()}
	}
	return nil
}

// checkCast requires unicast adverts if there are unicast peers, and multicast adverts otherwise.
func (e *Expected) checkCast(d *Datagram, _ *Advert) error {
	wantMulticast := len(e.Peers) == 0
	if !d.Destination.IsValid() || d.Destination.IsMulticast() == wantMulticast {
		return nil
	}

	expected := "unicast"
	if wantMulticast {
		expected = "multicast"
	}

	return &ParseError{FaultCast, fmt.Sprintf("sent to %s, expected it by %s", d.Destination, expected)}
}

func (e *Expected) checkSource(d *Datagram, _ *Advert) error {
	if e.CheckSource && len(e.Peers) > 0 && e.peer(d.Source) == nil {
		return &ParseError{FaultSource, fmt.Sprintf("%s is not a unicast_peer", d.Source)}
	}
	return nil
}

func (e *Expected) checkAddresses(_ *Datagram, a *Advert) error {
	if e.SkipAddresses || a.Priority == resignPriority {
		return nil
	}

	if len(a.Addresses) != len(e.Addresses) {
		return &ParseError{FaultAddressList, fmt.Sprintf("%d addresses, expected %d",
			len(a.Addresses), len(e.Addresses))}
	}

	for _, addr := range a.Addresses {
		if !slices.Contains(e.Addresses, addr) {
			return &ParseError{FaultAddressList, fmt.Sprintf("the address %s is not in our virtual_ipaddress", addr)}
		}
	}

	return nil
}
