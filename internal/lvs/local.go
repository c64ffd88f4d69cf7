package lvs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Errors of adding and deleting a local address.
var (
	ErrLocalExists = errors.New("Local address already exists") //nolint:staticcheck // ipvsadm's text
	ErrNoLocal     = errors.New("No such local address")        //nolint:staticcheck // ipvsadm's text
)

// LocalAddresses is an immutable set of the addresses from which a service opens its FULLNAT connections. A connection
// takes one of its server's family. Sets can be compared with ==, and the zero value is empty.
type LocalAddresses struct {
	packed string // 16 bytes each, sorted; IPv4 is mapped
}

// NewLocalAddresses returns the set of addrs.
func NewLocalAddresses(addrs ...netip.Addr) LocalAddresses {
	sorted := make([]netip.Addr, len(addrs))
	for i, a := range addrs {
		sorted[i] = a.Unmap().WithZone("")
	}

	slices.SortFunc(sorted, netip.Addr.Compare)

	var packed []byte
	for _, a := range slices.Compact(sorted) {
		bytes := a.As16()
		packed = append(packed, bytes[:]...)
	}

	return LocalAddresses{string(packed)}
}

// Len returns the number of addresses.
func (l LocalAddresses) Len() int { return len(l.packed) / 16 }

// All returns the addresses in order, IPv4 first.
func (l LocalAddresses) All() []netip.Addr {
	var addrs []netip.Addr
	for bytes := range slices.Chunk([]byte(l.packed), 16) {
		addrs = append(addrs, netip.AddrFrom16([16]byte(bytes)).Unmap())
	}
	return addrs
}

// Of returns the addresses of one family, in order.
func (l LocalAddresses) Of(family Family) []netip.Addr {
	return slices.DeleteFunc(l.All(), func(a netip.Addr) bool { return FamilyOf(a) != family })
}

// Contains reports whether a is in the set.
func (l LocalAddresses) Contains(a netip.Addr) bool { return slices.Contains(l.All(), a) }

// With returns the set with addrs added.
func (l LocalAddresses) With(addrs ...netip.Addr) LocalAddresses {
	return NewLocalAddresses(append(l.All(), addrs...)...)
}

// Without returns the set with a removed.
func (l LocalAddresses) Without(a netip.Addr) LocalAddresses {
	return NewLocalAddresses(slices.DeleteFunc(l.All(), func(b netip.Addr) bool { return a == b })...)
}

// Equal reports whether both sets have the same addresses.
func (l LocalAddresses) Equal(other LocalAddresses) bool { return l == other }

// String returns the addresses, separated by spaces.
func (l LocalAddresses) String() string {
	var words []string
	for _, a := range l.All() {
		words = append(words, a.String())
	}
	return strings.Join(words, " ")
}

// MarshalText returns what String does.
func (l LocalAddresses) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText parses what MarshalText returns.
func (l *LocalAddresses) UnmarshalText(text []byte) error {
	var addrs []netip.Addr
	for word := range strings.FieldsSeq(string(text)) {
		a, err := ParseLocalAddress(word)
		if err != nil {
			return err
		}
		addrs = append(addrs, a)
	}

	*l = NewLocalAddresses(addrs...)
	return nil
}

// A LocalUse is a local address as one service uses it. Services may share an address.
type LocalUse struct {
	Service ServiceKey
	Addr    netip.Addr
}

// ParseLocalAddress parses an address that a server can reply to.
func ParseLocalAddress(text string) (netip.Addr, error) {
	a, err := netip.ParseAddr(text)
	if err != nil || a.Zone() != "" || !a.IsGlobalUnicast() {
		return netip.Addr{}, fmt.Errorf("local address %.60q: expected a unicast address, not loopback or link-local", text)
	}
	return a.Unmap(), nil
}
