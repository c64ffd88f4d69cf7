package failover

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// awaitsSource reports whether a unicast instance's source address has yet to appear on this host,
// as at boot or in a file that was copied from the other director. The peers send their adverts to
// that address, so the instance would hear none and become a second MASTER. As in keepalived, an
// address that disappears later counts only with track_src_ip. The director itself adds the address
// of use_ipvlan.
func (t *trackers) awaitsSource(in *vrrpconf.Instance) bool {
	if len(in.Peers) == 0 ||
		!in.Source.IsValid() ||
		t.vips[in.Source] ||
		t.hadSource[in.Source] ||
		in.HasIPVLAN() && in.VMAC.Addr.Addr() == in.Source {
		return false
	}

	t.hadSource[in.Source] = slices.Contains(t.host.addresses[0], in.Source)
	return !t.hadSource[in.Source] && !in.TrackSource // the runner reports that one
}
