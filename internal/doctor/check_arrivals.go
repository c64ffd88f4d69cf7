package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	leastSilence = 8 * time.Second  // of a finding
	leastSteady  = 12 * time.Second // of traffic before it
	gapMemory    = 24 * time.Hour   // how long a pause counts as usual
)

// arrivals is a service's past, as the polls of a Watch have seen it.
type arrivals struct {
	packets uint64
	polled  time.Time
	last    time.Time     // the last poll at which packets had come, or the first poll
	steady  time.Time     // since when packets have come without a silence; zero if none has come
	gap     time.Duration // the longest recent pause that was no finding
	gapAt   time.Time
	// servedAt is the last packet of a finished handshake, or of another protocol than TCP. The end
	// of a flood is no finding.
	servedAt     time.Time
	openedAt     time.Time  // the start of the last sampled connection whose handshake has finished; zero without samples
	client       netip.Addr // of the last sampled connection that was served
	opened       opened
	volume       volume // of new connections
	packetVolume volume
	crowd        crowd
	halved       bool // the traffic has fallen to under half of a steady crowd's, and has not recovered
}

// stopped reports whether steady traffic has paused for twice as long as it ever does. That stays a
// finding for as long as the traffic had lasted, but for at least a minute and at most a day.
func (a *arrivals) stopped(now time.Time) bool {
	silence, lasted := now.Sub(a.last), a.last.Sub(a.steady)
	return !a.steady.IsZero() && lasted >= leastSteady && a.last.Sub(a.servedAt) < recently &&
		silence >= max(leastSilence, 2*a.gap) && silence < min(max(lasted, time.Minute), gapMemory)
}

// count notes a poll's counter of packets.
func (a *arrivals) count(packets uint64, now time.Time) {
	grown := packets > a.packets // ipvsadm -Z lowers it
	a.packets = packets
	a.polled = now

	if !grown {
		return
	}

	gap := now.Sub(a.last)
	starting := a.steady.IsZero() && gap < recently // clients take a moment to find a new director
	replacesGap := gap >= a.gap || now.Sub(a.gapAt) > gapMemory
	if !a.stopped(now) && !starting && replacesGap {
		a.gap = gap
		a.gapAt = now
	}

	a.last = now
	if a.steady.IsZero() {
		a.steady = now
	}
}

// crowdStaysAway reports whether a crowd has gone, and no client has begun a connection since. A stray packet does not
// show that the crowd is back.
func (a *arrivals) crowdStaysAway(samples []sample, now time.Time) bool {
	isNew := func(v sample) bool { return v.Began.After(a.last) }
	return a.crowd.isSteady() && a.stopped(now) && !slices.ContainsFunc(samples, isNew)
}

// countCrowd notes a poll's samples. While traffic is missing, it keeps what the service had before.
func (a *arrivals) countCrowd(samples []sample, now time.Time) {
	a.halved = a.fell() && a.crowd.isSteady() && (a.halved || 2*a.volume.rate < a.volume.usual()*a.crowd.share())
	if !a.stopped(now) && !a.fell() {
		a.crowd.count(samples, now)
	}
}

// isAlarming reports whether missing traffic is more than a notice: a crowd has gone, or a check or probe fails too.
func (a *arrivals) isAlarming(servers []*server, now time.Time) bool {
	fails := func(s *server) bool { return s.down() || s.serving() && s.failures > 0 && s.everPassed }
	crowdStopped := a.crowd.isSteady() && a.stopped(now)

	return crowdStopped || a.halved || slices.ContainsFunc(servers, fails)
}

func lastServedClient(samples []sample) netip.Addr {
	for _, v := range slices.Backward(samples) {
		if v.outcome == served {
			return v.Client.Addr()
		}
	}
	return netip.Addr{}
}

// countArrivals returns the history of each service whose packets this director expects. It continues the histories
// of the last poll.
func (f *Facts) countArrivals(before map[string]*arrivals) map[string]*arrivals {
	all := map[string]*arrivals{}
	for _, s := range f.servers {
		if s.service == nil || f.vips[s.vip.Addr()].standby || config.IsCheckMark(s.service.Mark) {
			continue
		}

		name := s.service.ServiceKey.String()
		if all[name] == nil {
			all[name] = cmp.Or(before[name], &arrivals{packets: s.service.Stats.InPkts, polled: f.At, last: f.At})
			f.countTraffic(s, all[name])
		}

		a := all[name]
		if s.protocol == lvs.TCP {
			a.openedAt = later(a.openedAt, s.openedAt)
			a.servedAt = later(a.servedAt, later(s.history.servedAt, s.openedAt))
			a.client = cmp.Or(lastServedClient(f.sampled[s]), a.client)
		} else {
			a.servedAt = a.last
		}
	}

	return all
}

// countTraffic adds this poll's traffic of a server's service to the service's history.
func (f *Facts) countTraffic(s *server, a *arrivals) {
	packets := s.service.Stats.InPkts
	samples := f.samplesOf(*s.siblings)
	if f.onlyChecksSince(s, a.polled) || a.crowdStaysAway(samples, f.At) {
		a.packets = packets // so they are no arrival
	}

	a.count(packets, f.At)
	a.countVolume(s, f.At)
	a.countCrowd(samples, f.At)
}

// onlyChecksSince reports whether all that a server's service has got since a time may be the
// requests of client_check. A NAT server's own packets refresh an entry too, so an earlier time
// than the last poll would find clients that have gone.
func (f *Facts) onlyChecksSince(s *server, since time.Time) bool {
	const jitter = 100 * time.Millisecond
	return len(f.Senders) > 0 && s.protocol == lvs.TCP && !slices.ContainsFunc(*s.siblings, func(other *server) bool {
		return other.clientAt.After(since.Add(jitter))
	})
}

// checkArrivals finds the services whose traffic has stopped or fallen. With BGP, the routers may
// rightly prefer another director.
func checkArrivals(f *Facts) (problems []status.Problem) {
	if f.bgp() != nil {
		return nil
	}

	seen := map[*[]*server]bool{}
	for _, s := range f.servers {
		if !s.serving() || seen[s.siblings] {
			continue
		}

		seen[s.siblings] = true

		a := f.arrivals[s.service.ServiceKey.String()]
		if a == nil || !a.stopped(f.At) && !a.fell() {
			continue
		}

		values := status.Values{"service": s.vip.String(), "vip": s.vip.Addr().String()}
		f.routerValues(s.vip.Addr(), values)

		values["machine"] = values["router"]
		values["machine"+problem.InChinese] = values["router"+problem.InChinese]
		if !a.isAlarming(*s.siblings, f.At) {
			values[problem.Slight] = "true"
		}
		if !a.stopped(f.At) {
			values["rate"] = fmt.Sprintf("%.1f", a.volume.rate)
			values["usual"] = fmt.Sprintf("%.1f", a.volume.usual())
			problems = append(problems, f.describe(problem.TrafficFell, values))
			continue
		}

		values["lasted"] = a.last.Sub(a.steady).Round(time.Second).String()
		values["client"] = "a client"
		values["client"+problem.InChinese] = "客户端"
		if a.client.IsValid() {
			values["client"] = "a client such as " + a.client.String()
			values["client"+problem.InChinese] = a.client.String() + " 等客户端"
			values["machine"] = a.client.String()
			values["machine"+problem.InChinese] = ""
		}

		problems = append(problems, f.describe(problem.TrafficStopped, values))
	}

	return problems
}
