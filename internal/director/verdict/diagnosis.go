package verdict

import (
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// diagnosis adds the problems that the doctor's checks have found, unless an agent or VRRP has reported the same.
// Call it after the agents' and VRRP's problems have been added.
func (j *judge) diagnosis() {
	for i := range j.Diagnosis {
		p := &j.Diagnosis[i]
		if isRival(p) &&
			slices.ContainsFunc(j.problems, func(other status.Problem) bool { return repeats(p, &other) }) {
			continue
		}

		values := maps.Clone(p.Values)
		if values["machine"] == values["director"] { // the verdict has its own name for this host
			values["machine"] = j.Router
		}

		j.add(p.Code, p.Since, values)
	}
}

// clientsStillArrive reports whether a director sees clients, and the doctor has no sign that the clients of the
// given VIPs go to another machine that answers for them.
func (j *judge) clientsStillArrive(vips string) bool {
	seen := j.Clients == status.ClientsSeen ||
		slices.ContainsFunc(j.Peers, func(p status.Peer) bool { return p.Clients == status.ClientsSeen })
	return seen && !slices.ContainsFunc(j.Diagnosis, func(p status.Problem) bool {
		return isRival(&p) && p.Level == status.Critical && slices.Contains(strings.Fields(vips), p.Values["vip"])
	})
}

// isRival reports whether a problem is about another machine that answers for a VIP.
func isRival(p *status.Problem) bool {
	return p.Code == problem.ServerAnswersARP || p.Code == problem.VIPDuplicate
}

// repeats reports whether the rival p is what another problem reports.
func repeats(p, other *status.Problem) bool {
	sameMachine := p.Code == problem.VIPDuplicate || other.Values["machine"] == p.Values["machine"]
	sameCause := other.Code == problem.TwoMasters || other.Code == status.AnswersARP && sameMachine
	return sameCause && slices.Contains(strings.Fields(other.Values["vip"]), p.Values["vip"])
}
