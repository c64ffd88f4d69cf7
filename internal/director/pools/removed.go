package pools

import (
	"fmt"
	"log/slog"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const removedReason = "removed from the configuration"

// removalEvents returns a DOWN event for each live server that a new configuration no longer has,
// and for each such virtual server that had its quorum. As in keepalived, they run the old
// notify_down and quorum_down scripts, with or without omega, so that the scripts can undo what the up
// scripts did. A serving sorry server gets an event too, if it is removed or replaced.
func removalEvents(pools []*poolState, c *config.Config) []status.Event {
	configured := map[status.ServerID]bool{}
	virtuals := map[string]*config.VirtualServer{}
	for i := range c.VirtualServers {
		vs := &c.VirtualServers[i]
		virtuals[vs.Name] = vs
		for j := range vs.RealServers {
			configured[status.ServerID{VirtualServer: vs.Name, RealServer: vs.RealServers[j].Name}] = true
		}
	}

	var events []status.Event
	for _, p := range pools {
		down := status.Event{
			Level:         slog.LevelInfo,
			State:         "DOWN",
			Reason:        removedReason,
			VirtualServer: p.vs.Name,
			Origin:        status.Origin{Virtual: p.vs, Alive: p.alive()},
		}

		for i := range p.vs.RealServers {
			rs := &p.vs.RealServers[i]
			if p.state.Servers[i].Alive && !configured[p.id(i)] {
				down.Origin.Alive--

				e := down
				e.Kind = status.KindServer
				e.RealServer = rs.Name
				e.Origin.Real = rs
				e.Message = fmt.Sprintf("Removing service %s from VS %s", rs.Name, p.vs.Name)
				events = append(events, e)
			}
		}

		next := virtuals[p.vs.Name]
		keepsSorry := next != nil && sameSorryServer(p.vs, next)
		if p.state.Sorry && !keepsSorry {
			e := down
			e.Kind = status.KindSorry
			e.RealServer = p.vs.Sorry.Name
			e.Message = fmt.Sprintf("Removing sorry server %s from VS %s", e.RealServer, p.vs.Name)
			events = append(events, e)
		}

		if p.state.Quorum && next == nil {
			down.Kind = status.KindVirtual
			down.Message = "Removing Virtual Server " + p.vs.Name
			events = append(events, down)
		}
	}

	return events
}

// sameSorryServer reports whether both virtual servers have a sorry server, with the same address and port.
func sameSorryServer(a, b *config.VirtualServer) bool {
	return a.Sorry != nil && b.Sorry != nil && a.Sorry.Destination.Addr == b.Sorry.Destination.Addr
}
