package failover

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// awaitsSource reports whether a unicast instance's source address has yet to appear on this host,
// as at boot or in a file that was copied from the other director. The peers send their adverts to
// that address, so the instance would receive none and become a second MASTER. As in keepalived, an
// address that disappears later counts only with track_src_ip. The director itself adds the address
// of use_ipvlan.
func (t *trackers) awaitsSource(in *vrrpconf.Instance) bool {
	if len(in.Peers) == 0 || !in.Source.IsValid() {
		return false
	}

	onIPVLAN := in.HasIPVLAN() && in.VMAC.Addr.Addr() == in.Source
	if onIPVLAN || t.vips[in.Source] || t.hadSource[in.Source] {
		return false
	}

	present := slices.Contains(t.host.addresses[anyInterface], in.Source)
	t.hadSource[in.Source] = present

	// With track_src_ip, the runner itself reports the missing address.
	return !present && !in.TrackSource
}
