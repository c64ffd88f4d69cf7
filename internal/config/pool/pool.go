// Package pool decides which real servers get traffic. It computes the data path's services from a configured virtual
// server, its check results and the operator's overrides. It has no clock, no sockets and no state of its own.
package pool

import (
	"github.com/drover-lvs/drover/internal/config"
)

// maxWeight is the largest weight that keepalived passes to ip_vs.
const maxWeight = 65535

// A Verdict combines the check results and the override of one real server.
type Verdict struct {
	Alive    bool // none of its checks fails
	Delta    int  // what FILE_CHECKs add to its weight
	Absolute *int // set by a MISC_CHECK with misc_dynamic; replaces the configured weight
	// Ramp is the share of its weight that the server gets during slow start, in thousandths. 0 means the full weight.
	Ramp     int
	Override Override
	Leaving  bool // it is drained at its own request, or has left its registry: see MarkLeaving
	Holds    bool // it is a database's primary whose new connections should wait: see Wait
	Probed   bool // its checks pass, and only quick_probe has cleared Alive: see TakeOut
}

// An Override is an operator's runtime setting for a real server.
type Override struct {
	Disabled bool   // it gets no new connections, and does not count for the quorum
	Weight   *int32 // replaces any other weight, except the 0 of a failed server
}

// State is the computed state of a pool: its quorum and its servers.
//
//	      sum >= quorum + hysteresis
//	   +------------------------------------+
//	   |                                    v
//	[no quorum]                          [quorum]
//	   ^                                    |
//	   +------------------------------------+
//	   sum == 0 or sum < quorum - hysteresis
//
// A pool starts without quorum. Without quorum, the sorry server replaces the real servers; if there is none, they keep
// serving.
type State struct {
	Quorum  bool
	Sum     int // total weight of the live servers
	Servers []ServerState
	Sorry   bool // the sorry server is serving
	// Probed means that the quorum is missing only because of quick_probe. The real servers keep their connections.
	Probed bool `json:"-"`
	// SorryDrains keeps the connections of a sorry server that has stopped serving. Next does not set it.
	SorryDrains bool `json:"-"`
}

// ServerState is the computed state of one real server in a pool.
type ServerState struct {
	Alive  bool
	Known  bool  // false until the server is first evaluated
	Weight int32 // applies while the server is alive and the pool is serving
	Probed bool  `json:"-"` // as in Verdict
}

// NewState returns the state of a pool that has not been evaluated yet.
func NewState(vs *config.VirtualServer) State {
	return State{Servers: make([]ServerState, len(vs.RealServers))}
}

// Next computes a pool's next state from one verdict per real server, in configuration order. It
// also returns the changes, in the order in which to report them.
func Next(vs *config.VirtualServer, previous State, verdicts []Verdict) (State, []Change) {
	next := State{Quorum: previous.Quorum, Servers: make([]ServerState, len(verdicts))}
	var changes []Change
	for i, v := range verdicts {
		next.Servers[i] = serverState(&vs.RealServers[i], v)
		next.Sum += next.Servers[i].quorumWeight(v.Override)
		changes = append(changes, compare(i, previous.Servers[i], next.Servers[i])...)
	}

	quorum, hysteresis := Thresholds(vs)
	switch {
	case !next.Quorum && next.Sum >= quorum+hysteresis:
		next.Quorum = true
		changes = append(changes, Change{
			Kind:       QuorumUp,
			Server:     -1,
			Sum:        next.Sum,
			Quorum:     quorum,
			Hysteresis: hysteresis,
		})

	case next.Quorum && (next.Sum == 0 || next.Sum < quorum-hysteresis):
		next.Quorum = false
		changes = append(changes, Change{
			Kind:       QuorumDown,
			Server:     -1,
			Sum:        next.Sum,
			Quorum:     quorum,
			Hysteresis: hysteresis,
		})

	case !next.Quorum && vs.Sorry != nil && !previous.Sorry: // as keepalived, only if there is a sorry server
		changes = append(changes, Change{
			Kind:       QuorumMissing,
			Server:     -1,
			Sum:        next.Sum,
			Quorum:     quorum,
			Hysteresis: hysteresis,
		})
	}

	next.Probed = !next.Quorum && checksKeepQuorum(vs, previous, verdicts)
	next.Sorry = vs.Sorry != nil && !next.Quorum
	if next.Sorry != previous.Sorry {
		kind := SorryOut
		if next.Sorry {
			kind = SorryIn
		}
		changes = append(changes, Change{Kind: kind, Server: -1})
	}

	return next, changes
}

func serverState(rs *config.RealServer, v Verdict) ServerState {
	weight := int(rs.Destination.Weight)
	if v.Absolute != nil {
		weight = *v.Absolute
	}

	weight += v.Delta
	if v.Override.Weight != nil {
		weight = int(*v.Override.Weight)
	}

	weight = min(max(weight, 0), maxWeight)
	if v.Ramp > 0 && weight > 0 {
		weight = max(1, weight*min(v.Ramp, 1000)/1000)
	}

	if v.Override.Disabled || v.Leaving {
		weight = 0
	}

	return ServerState{Alive: v.Alive, Known: true, Weight: int32(weight), Probed: v.Probed}
}

// quorumWeight returns the weight that the server contributes to the quorum.
func (s ServerState) quorumWeight(o Override) int {
	if !s.Alive || o.Disabled {
		return 0
	}
	return int(s.Weight)
}

func compare(server int, previous, next ServerState) []Change {
	switch {
	case !previous.Known:
		return nil // the initial state is not a change
	case previous.Alive != next.Alive:
		kind := ServerDown
		if next.Alive {
			kind = ServerUp
		}
		return []Change{{Kind: kind, Server: server}}
	case previous.Weight != next.Weight:
		return []Change{{Kind: WeightChanged, Server: server, From: previous.Weight, To: next.Weight}}
	}

	return nil
}

// Thresholds returns the quorum and hysteresis as weights. Percentages refer to the total
// configured weight of all servers, and are rounded up.
func Thresholds(vs *config.VirtualServer) (quorum, hysteresis int) {
	quorum, hysteresis = vs.Quorum, vs.Hysteresis

	total := 0
	for i := range vs.RealServers {
		total += int(vs.RealServers[i].Destination.Weight)
	}

	if vs.QuorumPercent > 0 {
		quorum = (total*vs.QuorumPercent + 99) / 100
	}
	if vs.HysteresisPercent > 0 {
		hysteresis = (total*vs.HysteresisPercent + 99) / 100
	}

	quorum = max(quorum, 1)
	return quorum, min(hysteresis, quorum-1)
}
