package verdict

import (
	"cmp"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// rolloutGrace is how long two directors may differ after a reload, so that a script can reload
	// one after the other.
	rolloutGrace = 5 * time.Second
	// mostDifferences is how many differences the verdict names for each peer. The snapshot has all.
	mostDifferences = 10
)

// differences adds a problem for each service that a peer director has configured differently.
func (j *judge) differences(peer *status.Peer) {
	since := j.Started
	for _, t := range []time.Time{j.Reload.At, peer.Configured} {
		if t.After(since) {
			since = t
		}
	}

	if j.At.Sub(since) < rolloutGrace {
		return
	}

	own := cmp.Or(j.Router, "this director")
	for _, d := range peer.Differences[:min(len(peer.Differences), mostDifferences)] {
		values := status.Values{"service": d.Service, "peer": peer.Name, "having": own, "lacking": peer.Name}
		if d.Here == "" {
			values["having"] = peer.Name
			values["lacking"] = own
		}

		switch d.Setting {
		case status.SettingService:
			j.add(problem.ServiceMissing, unknown, values)

		case status.SettingServer:
			values["real_server"] = cmp.Or(d.Here, d.There)
			j.add(problem.ServerMissing, unknown, values)

		default:
			j.add(problem.ServicesDiffer, unknown, status.Values{
				"service": d.Service,
				"peer":    peer.Name,
				"setting": string(d.Setting),
				"here":    d.Here,
				"there":   d.There,
			})
		}
	}
}
