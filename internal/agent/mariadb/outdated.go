package mariadb

import (
	"context"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
)

// outdatedCure is the advice for a primary that has missed a promotion, while its successor is down.
const outdatedCure = "another server was promoted, so start it; to give up its commits, run: drover mariadb failover --accept-loss"

// missedPromotion reports whether the cluster knows of a later primary than s.
func missedPromotion(s *topology.State, t arbiter.Tally) bool { return t.Motion.Epoch > s.Record.Epoch }

// outdated reports whether the cluster knows of a later primary than p. Without a cluster or its
// quorum, it reports false.
func (c *Cluster) outdated(ctx context.Context, p *server) bool {
	if _, _, auto := p.Record.Term(); !auto {
		return false
	}
	q, err := c.needQuorum()
	return err == nil && missedPromotion(&p.State, q.Tally(q.list(ctx)))
}
