package verdict

import (
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// clientsOf returns whether the director has lately seen a client. All kinds of evidence for one meet here.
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
