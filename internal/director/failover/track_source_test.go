package failover

import (
	"net/netip"
	"slices"
	"testing"
)

// TestUnicastSource: a unicast instance is in FAULT until the host has had its source address, on any interface.
func TestUnicastSource(t *testing.T) {
	t.Parallel()

	track := newTrackers(nil, nil)
	track.config = load(t, instanceWith("unicast_src_ip 192.0.2.1\nunicast_peer {\n192.0.2.2\n}\nvirtual_ipaddress {\n192.0.2.100\n}"))
	track.tracks = track.config.VRRP.Tracks()

	for _, step := range []struct {
		has  string
		want []string
	}{{"192.0.2.9", []string{"this host does not have 192.0.2.1, its unicast_src_ip"}}, {"192.0.2.1", nil}, {"192.0.2.9", nil}} {
		track.host.addresses = map[int][]netip.Addr{0: {netip.MustParseAddr(step.has)}}
		got := track.evaluate(&track.config.VRRP.Instances[0])
		if !slices.Equal(got.Faults, step.want) || got.Deaf != (step.want != nil) {
			t.Errorf("with %s: %+v, want the faults %q", step.has, got, step.want)
		}
	}
}
