package doctor

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// serverTimeWait is how long Linux keeps a port in TIME_WAIT.
const serverTimeWait = time.Minute

// A reading is a server's counter of connections at one poll.
type reading struct {
	at    time.Time
	conns uint64
}

func (s *server) usesLocalPorts() bool {
	return s.service != nil && s.forwarding == lvs.FullNAT && s.protocol == lvs.TCP
}

// countConnections keeps a FULLNAT server's readings of the last minute.
func (s *server) countConnections(now time.Time) {
	if s.usesLocalPorts() {
		stale := func(r reading) bool { return now.Sub(r.at) > serverTimeWait || r.conns > s.dest.Stats.Conns } // after ipvsadm -Z
		s.readings = append(slices.DeleteFunc(s.readings, stale), reading{now, s.dest.Stats.Conns})
	}
}

// lastMinute returns how many connections a server got in the last minute. One look can only estimate that.
func (s *server) lastMinute() uint64 {
	if len(s.readings) == 0 {
		return min(s.dest.Stats.Conns, s.dest.Stats.Rate.CPS*uint64(serverTimeWait.Seconds()))
	}
	return s.dest.Stats.Conns - s.readings[0].conns
}

// checkPortReuse finds the servers that get more FULLNAT connections in a minute than there are
// ports. Services share the ports if they have the same server and local addresses.
func checkPortReuse(f *Facts) (problems []status.Problem) {
	type pair struct {
		to    netip.AddrPort
		local netip.Addr // the first; zero for the host's own
	}

	conns := map[pair]uint64{}
	for _, s := range f.servers {
		if f.LocalPorts == 0 || !s.usesLocalPorts() || s.to.Port() == 0 || !f.remote(s) {
			continue
		}

		key := pair{to: s.to}
		local := s.localAddresses()
		if len(local) > 0 {
			key.local = local[0]
		}

		ports := f.LocalPorts * max(len(local), 1)
		conns[key] += s.lastMinute()
		if conns[key] > uint64(ports) {
			problems = append(problems, f.describe(problem.LocalPortsReused, status.Values{
				"service": s.vip.String(),
				"server":  s.to.String(),
				"ports":   strconv.Itoa(ports),
			}))
		}
	}

	return problems
}
