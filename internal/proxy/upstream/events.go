package upstream

import (
	"fmt"
	"log/slog"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// KindName is the kind of the events about a server's DNS name. Their states are RESOLVED and FAILED.
const KindName status.Kind = "name"

// emitChange emits the event for a change in a pool. The caller holds s.mu.
func (s *Set) emitChange(p *Pool, c pool.Change) {
	e := status.Event{VirtualServer: p.name}
	if c.Server >= 0 {
		e.RealServer = p.servers[c.Server].address
	}

	switch c.Kind {
	case pool.ServerUp:
		e.Kind = status.KindServer
		e.State = "UP"
		e.Message = fmt.Sprintf("Server %s of pool %s is up", e.RealServer, p.name)
	case pool.ServerDown:
		e.Kind = status.KindServer
		e.State = "DOWN"
		e.Message = fmt.Sprintf("Server %s of pool %s is down", e.RealServer, p.name)
		e.Reason = downReason(p.servers[c.Server], s.states)
	case pool.WeightChanged:
		e.Kind = status.KindWeight
		e.State = fmt.Sprint(c.To)
		e.Message = fmt.Sprintf("The weight of server %s of pool %s changes from %d to %d",
			e.RealServer, p.name, c.From, c.To)
	case pool.QuorumUp:
		e.Kind = status.KindVirtual
		e.State = "UP"
		e.Message = fmt.Sprintf("Pool %s has its quorum, with a weight of %d", p.name, c.Sum)
	case pool.QuorumDown, pool.QuorumMissing:
		e.Kind = status.KindVirtual
		e.State = "DOWN"
		e.Message = fmt.Sprintf("Pool %s has no quorum, with a weight of %d", p.name, c.Sum)
	case pool.SorryIn:
		e.Kind = status.KindSorry
		e.State = "UP"
		e.Message = fmt.Sprintf("The sorry server of pool %s serves", p.name)
	case pool.SorryOut:
		e.Kind = status.KindSorry
		e.State = "DOWN"
		e.Message = fmt.Sprintf("The sorry server of pool %s stops serving", p.name)
	}

	if e.State == "DOWN" && e.Kind != status.KindSorry {
		e.Level = slog.LevelWarn
	}

	p.emit(e)
}

// refusingReason is why a server is out although no check has failed.
const refusingReason = "connections to it fail"

func (s *Server) emitRefusing(refuses bool) {
	e := status.Event{Kind: status.KindServer, State: "UP", VirtualServer: s.pool.name, RealServer: s.address}
	e.Message = fmt.Sprintf("Server %s of pool %s accepts connections again", s.address, s.pool.name)
	if refuses {
		e.State = "DOWN"
		e.Level = slog.LevelWarn
		e.Reason = refusingReason
		e.Message = fmt.Sprintf("Server %s of pool %s is avoided", s.address, s.pool.name)
	}

	s.pool.emit(e)
}

// emitStanding emits the event for a change by passive health. The caller holds Pool.mu.
func (s *Server) emitStanding(state, what, reason string) {
	e := status.Event{
		Kind:          status.KindServer,
		State:         state,
		VirtualServer: s.pool.name,
		RealServer:    s.address,
		Reason:        reason,
	}

	e.Message = fmt.Sprintf("Server %s of pool %s %s", s.address, s.pool.name, what)
	if state == "DOWN" {
		e.Level = slog.LevelWarn
	}

	s.pool.emit(e)
}

func (s *Server) failingReason() string {
	if s.streak == 1 {
		return "a request " + s.fault
	}
	return fmt.Sprintf("%d requests failed in a row; the last %s", s.streak, s.fault)
}

func (s *Set) emitName(host string, n *name) {
	e := status.Event{
		Kind:       KindName,
		State:      "RESOLVED",
		RealServer: host,
		Message:    fmt.Sprintf("%s has the addresses %v", host, n.addrs),
	}

	if n.err != nil {
		e.State = "FAILED"
		e.Level = slog.LevelWarn
		e.Reason = n.err.Error()
		e.Message = "Can't resolve " + host
	}

	s.options.Emit(e)
}
