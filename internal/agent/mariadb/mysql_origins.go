package mariadb

import (
	"context"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// originsNote names the row of drover.notes that holds the origins.
const originsNote = "origins"

// origins says which transactions a MySQL primary has: those under its UUID, and Others. With it, a failover can tell what a
// replica did not get from the dead primary.
type origins struct {
	Epoch  uint64 `json:"epoch"`
	UUID   string `json:"uuid"`
	Others string `json:"others"` // a GTID set
}

func (s *server) origins() origins {
	return origins{s.record.epoch, s.uuid, s.written(s.applied).Lacks(s.applied).String()}
}

// originsDue reports whether s, the primary, runs MySQL and has yet to record its origins.
func (s *server) originsDue() bool {
	return s.uuid != "" && !s.record.notes.has(originsNote, s.origins())
}

func (c *Cluster) noteOrigins(ctx context.Context, p *server) error {
	if !p.originsDue() {
		return nil
	}
	return c.writeNote(ctx, p, originsNote, p.origins())
}

// injected returns the transactions of the MySQL replica s under a third UUID that did not come from its primary. Unlike
// foreign, it needs no answer from the primary.
func (s *server) injected() gtid.List {
	var o origins
	if s.claims() || !s.record.notes.get(originsNote, &o) || o.Epoch != s.record.epoch {
		return nil
	}
	others, _ := gtid.Parse(o.Others) // a damaged note vouches for nothing
	primary := facts{uuid: o.UUID}
	return gtid.Farthest(others, s.source.received, primary.written(s.applied), s.written(s.applied)).Lacks(s.applied)
}
