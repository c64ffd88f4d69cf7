package verdict

import (
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// clientsOf returns whether the director has lately seen a client. A client check that has passed in the last
// five minutes counts as a client. Otherwise the answer depends on whether the services have received packets.
func clientsOf(s *status.Snapshot) status.Clients {
	if len(s.VirtualServers) == 0 {
		return ""
	}

	for i := range s.ClientChecks {
		if s.At.Sub(s.ClientChecks[i].Passed) < status.Lately {
			return status.ClientsSeen
		}
	}

	return s.Clients
}

// countBases counts the services of the virtual servers by what a good verdict on them rests on. It counts none if the
// director has not looked yet.
func countBases(s *status.Snapshot) (counts status.BasisCounts) {
	if len(s.RestsOn) == 0 {
		return counts
	}

	checked := map[string]bool{}
	for i := range s.ClientChecks {
		checked[s.RestsOn.ServiceOf(&s.ClientChecks[i])] = true
	}

	for i := range s.VirtualServers {
		for _, service := range s.VirtualServers[i].Service {
			basis := s.RestsOn.Of(service)
			switch basis {
			case status.BasisRequest:
				counts.Request++
			case status.BasisPackets:
				counts.Packets++
			case status.BasisNothing:
				counts.Nothing++
			case status.BasisStandby:
				counts.Standby++
			}

			if basis != status.BasisStandby && !checked[service] && isCheckable(service) {
				counts.Unchecked++
			}
		}
	}

	return counts
}

// isCheckable reports whether client_check can send requests to a service. It can't to a firewall mark, or by SCTP.
func isCheckable(service string) bool {
	return strings.HasPrefix(service, "tcp/") || strings.HasPrefix(service, "udp/")
}
