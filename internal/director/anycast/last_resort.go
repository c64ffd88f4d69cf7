package anycast

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// peerSettleTime is how long a route stays as a last resort before it is withdrawn in favour of a
// peer. A peer that has lost the same servers at the same moment has said so by then, or counts as
// gone.
const peerSettleTime = 3 * time.Second

// giveWay decides about the VIPs that this director can forward, but has no servers or no replies for. It returns
// those to announce as a last resort, each with the reason, and updates the obstacles: it withdraws a VIP only if a
// peer is known to announce it. unjoined is the reason that awaitSync has returned.
func (p *Part) giveWay(obstacles map[netip.Addr]string, outages []status.Outage, unjoined string) map[netip.Addr]string {
	lacking := make(map[netip.Addr]string, len(outages))
	if unrouted := p.unrouted.Load(); unrouted != nil {
		for vip, local := range *unrouted {
			lacking[vip] = fmt.Sprintf(reasonUnrouted, local)
		}
	}

	for i := range outages {
		lacking[outages[i].VIP] = outages[i].Reason()
	}

	lastResorts := map[netip.Addr]string{}
	since := map[netip.Addr]time.Time{}
	for _, vip := range p.config.VIPs {
		was := p.routes[vip.Addr]
		obstacle := obstacles[vip.Addr]
		reason := cmp.Or(obstacle, lacking[vip.Addr])
		everAnnounced := was.Announced || was.Falls > 0
		switch {
		case reason == "":
			continue
		case obstacle == "": // the mass failure guard or a sorry server keeps the pool, or it has no checks
		case obstacle == reasonNoQuorum && !p.config.WithdrawWithoutQuorum && everAnnounced:
		case obstacle == unjoined && was.LastResort: // it has recovered, and waits for sync
		default:
			continue
		}

		since[vip.Addr] = cmp.Or(p.weakSince[vip.Addr], time.Now())
		if time.Since(since[vip.Addr]) >= peerSettleTime && p.options.Sync.PeerAnnounces() {
			obstacles[vip.Addr] = reason
		} else {
			lastResorts[vip.Addr] = reason
			delete(obstacles, vip.Addr)
		}
	}

	p.weakSince = since
	return lastResorts
}
