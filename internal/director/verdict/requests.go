package verdict

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// requests adds the problems that client_check has found.
func (j *judge) requests() {
	name := func(server netip.Addr) string {
		if m := j.names[server]; m != nil {
			return m.Name
		}
		return server.String()
	}

	for i := range j.ClientChecks {
		for _, p := range problem.OfRequests(&j.ClientChecks[i], name) {
			j.add(p.Code, p.Since, p.Values)
		}
	}
}

// stillFails reports whether the failed requests of a problem that has left the verdict go on under
// another problem: with another result or sender, or for all servers instead of one, or the other
// way round.
func stillFails(was *status.Problem, present []status.Problem) bool {
	return problem.IsRequestFailure(was.Code) && slices.ContainsFunc(present, func(p status.Problem) bool {
		before := was.Values["address"]
		server := p.Values["address"]
		return problem.IsRequestFailure(p.Code) &&
			p.Values["service"] == was.Values["service"] &&
			p.Values["protocol"] == was.Values["protocol"] &&
			(before == "" || server == "" || before == server)
	})
}
