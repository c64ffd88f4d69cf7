package doctor

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	readingGap   = 3 * time.Second // between two readings that a volume keeps
	volumeMemory = time.Hour       // how long a low rate counts as usual
)

// countVolume notes the new connections of a server's service. Silence is another finding, and the
// end of a flood is none, so a new past begins after both. A crowd keeps its past, or the first client to get through
// would end the warning.
func (a *arrivals) countVolume(s *server, now time.Time) {
	var checks []netip.AddrPort
	halfOpen, entries := 0, 0
	for _, sibling := range *s.siblings {
		halfOpen += sibling.halfOpen()
		entries += sibling.entries
		checks = append(checks, sibling.checks...)
	}

	a.opened.count(s.service.Stats.Conns, checks)

	paused := now.Sub(a.last) >= leastSilence && a.volume.fellAt.IsZero()
	wasSilent := (paused || a.stopped(now)) && !a.crowd.isSteady()
	if a.steady.IsZero() || wasSilent || 5*halfOpen > entries {
		a.volume = volume{}
		a.packetVolume = volume{}
		return
	}

	a.volume.count(a.opened.byClients, now)
	a.packetVolume.count(s.service.Stats.InPkts, now)
}

// fell reports whether new connections and packets have both fallen. Pools that have filled need no new connections.
func (a *arrivals) fell() bool { return !a.volume.fellAt.IsZero() && !a.packetVolume.fellAt.IsZero() }

// opened counts the connections that a service's clients have opened, without the connections of client_check.
type opened struct {
	byClients uint64
	all       uint64           // the service's counter
	checks    []netip.AddrPort // the clients of client_check's entries, sorted
	pending   uint64           // how many of client_check's entries the counter did not yet include
}

func (o *opened) count(all uint64, checks []netip.AddrPort) {
	slices.SortFunc(checks, netip.AddrPort.Compare)
	for _, client := range checks {
		if _, known := slices.BinarySearchFunc(o.checks, client, netip.AddrPort.Compare); !known {
			o.pending++
		}
	}

	if all < o.all { // after ipvsadm -Z
		o.all = 0
	}

	ours := min(o.pending, all-o.all)
	o.byClients = o.byClients + all - o.all - ours
	o.pending -= ours
	o.all = all
	o.checks = checks
}

// A volume compares a service's rate of new connections, or of packets, with the lowest of the last hour. A service whose load often
// drops has a low minimum, so only an unusual fall is a finding.
type volume struct {
	readings []reading  // of the last half minute, oldest first
	began    time.Time  // of the first reading
	least    [2]float64 // connections a second, in this half hour and in the one before
	turnedAt time.Time  // when this half hour began; zero while there is no past
	rate     float64    // of the last 15 s
	fellAt   time.Time  // zero unless the rate has fallen, and has not recovered
}

func (v *volume) usual() float64 { return min(v.least[0], v.least[1]) }

// count notes a poll's counter of connections.
func (v *volume) count(conns uint64, now time.Time) {
	if n := len(v.readings); n > 0 && conns < v.readings[n-1].conns { // after ipvsadm -Z
		*v = volume{}
	}

	current := reading{now, conns}
	if n := len(v.readings); n == 0 {
		v.readings = []reading{current}
		v.began = now
	} else if sleep.Elapsed(v.readings[n-1].at, now, readingGap) {
		v.readings = append(v.readings, current)
	}

	middle, _ := v.before(now.Add(-recently))
	first, at := v.before(middle.at.Add(-leastSteady))
	if at < 0 {
		return
	}

	v.readings = slices.Delete(v.readings, 0, at)
	if v.fellAt.IsZero() {
		v.learn(first.rateTo(middle), now)
	}

	latest, _ := v.before(now.Add(-readingGap))
	v.rate = middle.rateTo(current)
	flows := latest.rateTo(current) > v.usual()*4/5

	if v.fellAt.IsZero() {
		if !flows && hasFallen(v.usual(), v.rate, now.Sub(middle.at)) {
			v.fellAt = now
		}
		return
	}

	recovered := flows && 2*v.rate > v.usual() // a full table lets bursts through
	lasted := min(max(v.fellAt.Sub(v.began), time.Minute), volumeMemory)
	if recovered || now.Sub(v.fellAt) >= lasted {
		v.learn(v.rate, now)
		v.fellAt = time.Time{}
	}
}

// hasFallen reports whether a rate is under two thirds of the usual one, and by more than chance
// explains: by three standard deviations, if clients come at random. The usual rate is a count too,
// of leastSteady.
func hasFallen(usual, rate float64, span time.Duration) bool {
	expected := usual * span.Seconds()
	got := rate * span.Seconds()
	return 3*got < 2*expected && expected-got >= 3*math.Sqrt(expected*span.Seconds()/leastSteady.Seconds()+got)
}

// learn makes a rate count as usual.
func (v *volume) learn(rate float64, now time.Time) {
	switch {
	case v.turnedAt.IsZero():
		v.least = [2]float64{rate, rate}
		v.turnedAt = now
	case now.Sub(v.turnedAt) >= volumeMemory/2:
		v.least = [2]float64{rate, v.least[0]}
		v.turnedAt = now
	}

	v.least[0] = min(v.least[0], rate)
}

// before returns the last reading that is not after a time, and its index or -1.
func (v *volume) before(t time.Time) (reading, int) {
	for i, r := range slices.Backward(v.readings) {
		if !r.at.After(t) {
			return r, i
		}
	}
	return reading{}, -1
}

// rateTo returns the connections a second between two readings.
func (r reading) rateTo(next reading) float64 {
	return float64(next.conns-r.conns) / next.at.Sub(r.at).Seconds()
}
