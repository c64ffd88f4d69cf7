package verdict

import (
	"github.com/drover-lvs/drover/internal/daemon/problem"
)

// requests adds the problems that client_check has found.
func (j *judge) requests() {
	for i := range j.ClientChecks {
		for _, p := range problem.OfRequests(&j.ClientChecks[i], j.names.nameOf) {
			j.add(p.Code, p.Since, p.Values)
		}
	}
}
