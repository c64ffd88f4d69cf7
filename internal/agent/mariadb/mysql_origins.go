package mariadb

import (
	"context"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

func (s *server) origins() topology.Origins {
	return topology.Origins{Epoch: s.Record.Epoch, UUID: s.UUID, Others: s.Written(s.Applied).Lacks(s.Applied).String()}
}

// originsDue reports whether s, the primary, runs MySQL and has yet to record its origins.
func (s *server) originsDue() bool {
	return s.UUID != "" && !s.Record.Notes.Has(topology.OriginsNote, s.origins())
}

func (c *Cluster) noteOrigins(ctx context.Context, p *server) error {
	if !p.originsDue() {
		return nil
	}
	return c.writeNote(ctx, p, topology.OriginsNote, p.origins())
}
