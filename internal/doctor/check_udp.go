package doctor

import (
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// silentPolls is in how many polls of the last seconds a UDP server must have got requests, without any reply.
const silentPolls = 5

// A udpHistory is what the counters of a UDP server show, if its replies pass the director.
type udpHistory struct {
	in, out   uint64
	repliedAt time.Time   // the last poll with replies, if it answers most requests
	asked     []time.Time // the latest polls with requests since the last reply, if it should reply
}

// countUDP notes a poll's counters.
func (s *server) countUDP(now time.Time) {
	if s.protocol != lvs.UDP || !s.forwarding.Translates() || s.service == nil || s.service.Flags&lvs.OnePacket != 0 {
		return
	}

	d := &s.udp
	stats := &s.dest.Stats
	switch {
	case stats.OutPkts > d.out:
		d.asked = nil
		if 2*stats.OutPkts >= stats.InPkts {
			d.repliedAt = now
		}
	case stats.InPkts > d.in && (!d.repliedAt.IsZero() || slices.Contains(answeredUDP, s.vip.Port())):
		d.asked = append(d.asked[max(len(d.asked)+1-silentPolls, 0):], now)
	}

	d.in = stats.InPkts
	d.out = stats.OutPkts
}

func (d *udpHistory) silent(now time.Time) bool {
	return len(d.asked) == silentPolls && now.Sub(d.asked[0]) < recently
}

// checkUDP finds the UDP servers that should reply, and don't. Only a Watch can.
func checkUDP(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		if !s.serving() || s.failsCheck() || !s.udp.silent(f.At) {
			continue
		}

		values := status.Values{}
		if f.At.Sub(s.udp.repliedAt) >= clientsRemembered { // a server may ignore a scan
			values[problem.Tentative] = "true"
		}

		problems = append(problems, f.aboutServer(problem.UDPUnanswered, s, values))
	}

	return problems
}
