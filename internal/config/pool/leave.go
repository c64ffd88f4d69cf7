package pool

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
)

// MarkLeaving sets Verdict.Leaving for the servers on machines that have asked to be drained. It
// skips a server if the pool would lose its quorum, so the last server always stays. List the
// machines in the order in which they asked: earlier ones take precedence, because they may already
// have shut down. A found server that has left its list is always marked.
func MarkLeaving(vs *config.VirtualServer, verdicts []Verdict, machines []netip.Addr) {
	weight := func(i int) int {
		return serverState(&vs.RealServers[i], verdicts[i]).quorumWeight(verdicts[i].Override)
	}
	quorum, hysteresis := Thresholds(vs)
	spare := -(quorum + hysteresis)
	for i := range verdicts {
		verdicts[i].Leaving = vs.RealServers[i].Leaving
		spare += weight(i)
	}

	for _, machine := range machines {
		for i := range verdicts {
			if vs.RealServers[i].Destination.Addr.Addr() != machine {
				continue
			}

			if w := weight(i); w == 0 || w <= spare {
				verdicts[i].Leaving = true
				spare -= w
			}
		}
	}
}
