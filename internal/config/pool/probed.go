package pool

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
)

// A Doubt is why quick_probe would keep a server out of its pool although its checks pass. A lower value is stronger
// evidence.
type Doubt int

// The doubts about a server.
const (
	Refuses    Doubt = iota + 1 // its port is closed
	Silent                      // it does not answer in time, which overload causes too
	Recovering                  // it answers again, and its checks have not run since
)

// A Suspect is a server that quick_probe doubts.
type Suspect struct {
	Server int // index of the real server
	Doubt  Doubt
}

// TakeOut clears Verdict.Alive for the suspects that the pool can do without. List them in the
// order in which they failed: among equal doubts, earlier ones go first. They get no new
// connections, and keep their open ones until a check fails.
//
// A server that refuses goes unless it is the last and there is no sorry server. Any other stays if the pool would lose
// its quorum or its last server, and at most half of the servers that pass their checks go for silence.
func TakeOut(vs *config.VirtualServer, verdicts []Verdict, suspects []Suspect) {
	weight := func(i int) int {
		return serverState(&vs.RealServers[i], verdicts[i]).quorumWeight(verdicts[i].Override)
	}
	sum, serving, silent := 0, 0, 0
	for i := range verdicts {
		if w := weight(i); w > 0 {
			sum, serving = sum+w, serving+1
		}
	}

	quorum, hysteresis := Thresholds(vs)
	for _, s := range slices.SortedStableFunc(slices.Values(suspects), func(a, b Suspect) int { return int(a.Doubt - b.Doubt) }) {
		w := weight(s.Server)
		stays := false
		switch {
		case w == 0: // it gets only persistent clients
		case s.Doubt == Refuses:
			stays = w == sum && vs.Sorry == nil
		case s.Doubt == Recovering:
			stays = sum-w < quorum+hysteresis
		default:
			silent++
			stays = sum-w < quorum-hysteresis || 2*silent > serving
		}

		if !stays {
			v := &verdicts[s.Server]
			v.Probed = v.Alive
			v.Alive = false
			sum -= w
		}
	}
}

// checksKeepQuorum reports whether a pool without quorum would still have it if quick_probe had taken no server out.
func checksKeepQuorum(vs *config.VirtualServer, was State, verdicts []Verdict) bool {
	sum := 0
	probed := false
	for i, v := range verdicts {
		probed = probed || v.Probed
		v.Alive = v.Alive || v.Probed
		v.Ramp = 0 // the slow start may follow a probe too
		sum += serverState(&vs.RealServers[i], v).quorumWeight(v.Override)
	}

	quorum, hysteresis := Thresholds(vs)
	lostDuringProbe := was.Probed || was.Quorum && probed
	return lostDuringProbe && sum >= quorum-hysteresis
}
