package verdict

import (
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// clientsOf returns whether the director has lately seen a client. A client check that has passed in the last
// five minutes counts as a client. Otherwise the answer depends on whether the services have received packets.
func clientsOf(s *status.Snapshot) status.Clients {
	if len(s.VirtualServers) == 0 {
		return ""
	}

	for i := range s.ClientChecks {
		if s.At.Sub(s.ClientChecks[i].Passed) < 5*time.Minute {
			return status.ClientsSeen
		}
	}

	return s.Clients
}
