package mariadb

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Status is the cluster as one server sees it.
type Status = wire.DatabaseStatus

// Writes is what currently happens to a commit on the primary.
type Writes = wire.Writes

// The values of Writes: what currently happens to a commit in the database cluster.
const (
	WritesProtected Writes = "protected" // it succeeds once a replica has it
	WritesUnproven  Writes = "unproven"  // it succeeds, but a failover may not find it
	WritesAlone     Writes = "alone"     // it succeeds without a replica
	WritesWaiting   Writes = "waiting"   // no replica can acknowledge it
	WritesStopped   Writes = "stopped"   // no primary takes it
	WritesUnknown   Writes = "unknown"   // a server that refuses the login may take it
)

// A Role is a server's current role in the database cluster, such as primary, replica or down.
type Role = wire.DatabaseRole

// The roles that a server can have in the database cluster.
const (
	RolePrimary  Role = "primary"
	RoleReplica  Role = wire.RoleReplica
	RoleDetached Role = "detached" // it has to rejoin
	RoleCloning  Role = "cloning"
	RoleNew      Role = "new" // it is not set up
	RoleDown     Role = "down"
	RoleUnknown  Role = "unknown" // it refuses the login
)

// ServerStatus is the status of one database server.
type ServerStatus = wire.DatabaseServer

// Status queries all servers and returns the cluster's status. It may wait a few seconds to see the heartbeat and the
// replicas advance.
func (c *Cluster) Status(ctx context.Context) Status {
	c.probeAll(ctx)

	beating := false
	if p := c.servers.writer(); p != nil {
		beating = p.awaitHeartbeat(ctx, topology.HeartbeatLimit)

		_ = sleep.For(ctx, beatEvery/10) // or the beat that was just written would count as lag
		c.servers.usable().refresh(ctx)
	}

	c.awaitStalls(ctx)
	c.inspect(ctx)
	status := c.describe(beating)
	c.explainFailover(ctx, &status, "", func(q *quorum) store.State { return q.list(ctx) })
	c.reword(&status)

	return status
}

func (c *Cluster) describe(beating bool) Status {
	p := c.servers.primary()
	status := Status{Primary: c.servers.latest().Name, Writes: c.writes(), Problems: []Problem{}, Self: c.self.Member}
	status.Problems = append(status.Problems, c.primaryProblems(status.Writes, beating)...)

	at := 0
	if status.Writes == WritesStopped || status.Writes == WritesWaiting { // the report takes the first problem for the cause
		at = len(status.Problems)
	}

	status.Problems = slices.Insert(status.Problems, at, c.loginProblems()...)
	for _, s := range c.servers {
		line := ServerStatus{
			Member:      s.Member,
			Role:        c.servers.role(s),
			Writable:    s.Writable,
			Replicating: s.Source.Running(),
			SemiSync:    s.SemiSync || s.Witness && s.Acking && s.Source.Connected(),
			Position:    s.position().String(),
		}
		if line.Role == RoleReplica && p != nil {
			line.Behind = new(s.position().Behind(p.position()))
			if beating {
				line.Lag = new(max(0, p.Record.Heartbeat-s.Record.Heartbeat).Seconds())
			}
		}

		status.Servers = append(status.Servers, line)
		status.Problems = append(status.Problems, c.serverProblems(s, &line)...)
	}

	status.Problems = append(append(status.Problems, c.verifyProblems()...), c.seen.problems...)
	return status
}

func (c *Cluster) writes() Writes {
	p := c.servers.writer()
	unseen := len(c.servers.refusing()) > 0
	if p == nil && unseen {
		return WritesUnknown
	}

	if p == nil {
		return WritesStopped
	}

	acking := c.servers.where(func(s *server) bool {
		return s.Follows(p.Address) && s.Acking && s.Source.Connected() && !s.aheadOf(p) && !c.standsStill(s)
	})
	outsiders := len(decide.OutsiderRisks(c.servers.states(), c.seen.ackers)) > 0
	switch {
	case !p.SemiSync || p.Record.Alone != topology.NotAlone:
		return WritesAlone
	case outsiders && p.AckerCount > 0 || slices.ContainsFunc(acking, func(s *server) bool { return !s.keepsAll(p) }):
		return WritesUnproven
	case len(acking) == 0 && unseen && p.AckerCount > 0:
		return WritesUnproven
	case len(acking) == 0:
		return WritesWaiting
	}

	return WritesProtected
}

func (l servers) role(s *server) Role {
	switch {
	case session.IsRefusal(s.Err):
		return RoleUnknown
	case s.Err != nil:
		return RoleDown
	case s.Cloning:
		return RoleCloning
	case !s.Usable():
		return RoleNew
	case s == l.primary():
		return RolePrimary
	case !s.Source.Exists():
		return RoleDetached
	}

	return RoleReplica
}
