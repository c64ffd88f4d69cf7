package kernel

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestReceived checks that fragments in any order give their datagram, and that a lost or damaged one gives none.
func TestReceived(t *testing.T) {
	for family, ends := range map[string]string{"IPv4": "203.0.113.5:1025 192.0.2.1:80", "IPv6": "[2001:db8:c::5]:1025 [2001:db8:9::1]:80"} {
		frames := func(options string) (all []seen) {
			s, err := parseStep("> udp "+ends+" - 2500 "+options, 0)
			must.NoError(t, err)
			sent, err := s.packet.frames(flow{routerMAC, frontMAC, s.packet.client, s.packet.vip})
			must.NoError(t, err)

			for _, frame := range sent {
				all = append(all, seen{side: back, frame: frame})
			}

			return all
		}

		whole := frames("nodf")
		short := frames("fragments=1000:012")
		short[2].frame = short[2].frame[:100]

		for name, row := range map[string]struct{ sent, want []seen }{
			"in order":       {frames("fragments=1000:012"), whole},
			"reversed":       {frames("fragments=1000:210"), whole},
			"repeated":       {frames("fragments=1000:00212"), whole},
			"one lost":       {frames("fragments=1000:02"), nil},
			"the last lost":  {frames("fragments=1000:01"), nil},
			"one cut short":  {short, short[2:]},
			"two datagrams":  {slices.Concat(whole, frames("fragments=1256:10")), slices.Concat(whole, whole)},
			"not a fragment": {whole, whole},
		} {
			if diff := cmp.Diff(row.want, received(row.sent, 0), cmp.AllowUnexported(seen{})); diff != "" {
				t.Errorf("%s, %s (-want +got):\n%s", family, name, diff)
			}
		}
	}
}
