package probe

import (
	"slices"
	"testing"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

func TestFates(t *testing.T) {
	const number = 0x12345678
	for i, family := range [][3]string{{"192.0.2.1", "198.51.100.100", "203.0.113.1"}, {"2001:db8::1", "2001:db8::100", "2001:db8::fe"}} {
		us := addr(family[0])
		vip := addr(family[1])
		router := addr(family[2])
		sent := Trace{From: us, To: vip}
		protocol := []layers.IPProtocol{layers.IPProtocolICMPv4, layers.IPProtocolICMPv6}[i]

		request := sent.frame(number).data
		if p, _ := parseIP(request); p.hops != 2 {
			t.Errorf("a trace to %v lives for %d hops", vip, p.hops)
		}

		report := func(quoted []byte, kinds ...[2]byte) []byte {
			return serialize(ipHeader(router, us, protocol), gopacket.Payload(slices.Concat(kinds[i][:], make([]byte, 6), quoted)))
		}
		for name, row := range map[string]struct {
			data []byte
			want Fate
		}{
			"it comes back":   {request, Fate{Arrived: true}},
			"a reply":         {serialize(ipHeader(vip, us, protocol), gopacket.Payload{[]byte{0, 129}[i], 0, 0, 0, 0x12, 0x34, 0x56, 0x78}), Fate{Arrived: true}},
			"no route":        {report(request, [2]byte{3, 0}, [2]byte{1, 0}), Fate{Unreachable: true}},
			"no host":         {report(request, [2]byte{3, 1}, [2]byte{1, 3}), Fate{Unreachable: true}},
			"the next router": {report(request, [2]byte{11, 0}, [2]byte{3, 0}), Fate{ExpiredAt: router}},
			"a filter":        {report(request, [2]byte{3, 13}, [2]byte{1, 1}), Fate{}},
			"another number":  {sent.frame(number + 1).data, Fate{}},
			"another address": {Trace{From: us, To: router}.frame(number).data, Fate{}},
		} {
			for n := range len(row.data) + 1 {
				want := row.want
				if n < len(row.data) {
					want = Fate{}
				}

				at, got := fateIn(row.data[:n], map[uint32]Trace{number: sent})
				if got != want || got != (Fate{}) && at != number {
					t.Errorf("%s, %v, %d bytes: got %+v, want %+v", name, us, n, got, want)
				}
			}
		}
	}
}
