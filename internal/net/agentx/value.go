// Package agentx is a read-only SNMP subagent (RFC 2741). It registers subtrees with a master agent
// such as snmpd, answers that agent's requests from tables, and sends traps through it.
package agentx

import (
	"net/netip"
	"slices"
	"strconv"
	"time"
)

// An OID is an object identifier.
type OID []uint32

// Child returns o with more numbers appended. It does not change o.
func (o OID) Child(numbers ...uint32) OID { return slices.Concat(o, numbers) }

func (o OID) hasPrefix(prefix OID) bool {
	return len(o) >= len(prefix) && slices.Equal(o[:len(prefix)], prefix)
}

// precedes reports whether o and everything below it comes before other.
func (o OID) precedes(other OID) bool { return slices.Compare(o, other) < 0 && !other.hasPrefix(o) }

// String returns the OID as snmpwalk -On prints it.
func (o OID) String() string {
	var text []byte
	for _, n := range o {
		text = strconv.AppendUint(append(text, '.'), uint64(n), 10)
	}
	return string(text)
}

// Type is the type of a Value (RFC 2741, Section 5.4).
type Type uint16

// The types.
const (
	TypeInteger   Type = 2
	TypeString    Type = 4
	TypeIPAddress Type = 64
	TypeCounter32 Type = 65
	TypeGauge32   Type = 66
	TypeTimeTicks Type = 67
	TypeCounter64 Type = 70

	typeOID        Type = 6
	noSuchObject   Type = 128
	noSuchInstance Type = 129
	endOfView      Type = 130
)

// A Value is the value of an object. The zero Value means that the object does not exist.
type Value struct {
	Type   Type
	Number uint64
	Bytes  string
}

// If returns v if the condition holds, and the zero Value otherwise.
func (v Value) If(condition bool) Value {
	if !condition {
		return Value{}
	}
	return v
}

type integer interface {
	~int | ~int32 | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Integer returns an INTEGER. Like the other 32-bit types, it keeps the low bits of n.
func Integer[N integer](n N) Value { return Value{Type: TypeInteger, Number: uint64(uint32(n))} }

// Gauge returns a Gauge32, which is also the type of an Unsigned32.
func Gauge[N integer](n N) Value { return Value{Type: TypeGauge32, Number: uint64(uint32(n))} }

// Counter returns a Counter32.
func Counter(n uint64) Value { return Value{Type: TypeCounter32, Number: uint64(uint32(n))} }

// Counter64 returns a Counter64.
func Counter64(n uint64) Value { return Value{Type: TypeCounter64, Number: n} }

// Ticks returns a TimeTicks, which counts hundredths of a second.
func Ticks(d time.Duration) Value {
	return Value{Type: TypeTimeTicks, Number: uint64(uint32(d / (10 * time.Millisecond)))}
}

// String returns an OCTET STRING.
func String(s string) Value { return Value{Type: TypeString, Bytes: s} }

// Truth returns a TruthValue (RFC 2579).
func Truth(yes bool) Value {
	if yes {
		return Integer(1)
	}
	return Integer(2)
}

// Address returns an InetAddress (RFC 4001), or the zero Value if a is invalid.
func Address(a netip.Addr) Value { return String(string(a.AsSlice())).If(a.IsValid()) }

// IPAddress returns an IpAddress, which is 0.0.0.0 unless a is an IPv4 address.
func IPAddress(a netip.Addr) Value {
	if !a.Is4() {
		a = netip.IPv4Unspecified()
	}
	return Value{Type: TypeIPAddress, Bytes: string(a.AsSlice())}
}

// A Variable is an object's name and value.
type Variable struct {
	Name OID
	Value
}
